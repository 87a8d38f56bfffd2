#include "daemon/runtime_sizing.h"

#include <gtest/gtest.h>

namespace greyd {
namespace {

MachineLimits machine_with(uint32_t cpus, uint64_t memory_mib) {
  MachineLimits machine;
  machine.cpus = cpus;
  machine.memory_bytes = memory_mib << 20;
  return machine;
}

TEST(RuntimeSizingTest, UsesALargeMachine) {
  Config::Runtime runtime;
  EXPECT_EQ(size_runtime(machine_with(8, 16384), &runtime).warning, "");
  EXPECT_EQ(runtime.loops, 7);
  EXPECT_EQ(runtime.memory_bytes, int64_t{8} << 30);
}

TEST(RuntimeSizingTest, WorkersGrowWithTheLoops) {
  EXPECT_EQ(worker_threads(1), 4U);
  EXPECT_EQ(worker_threads(23), 23U);
  EXPECT_EQ(worker_threads(1024), 64U);
  EXPECT_EQ(worker_queue_limit(1), 1024U);
  EXPECT_EQ(worker_queue_limit(16), 4096U);
}

TEST(RuntimeSizingTest, AMemoryLimitBoundsTheLoops) {
  Config::Runtime runtime;
  EXPECT_EQ(size_runtime(machine_with(96, 256), &runtime).warning, "");
  EXPECT_EQ(runtime.loops, 1);
}

TEST(RuntimeSizingTest, KeepsExplicitValuesAndWarnsIfTheyDoNotFit) {
  Config::Runtime runtime;
  runtime.loops = 8;
  EXPECT_TRUE(size_runtime(machine_with(2, 256), &runtime).warning.starts_with("each of the 8"));
  EXPECT_EQ(runtime.loops, 8);
  runtime.memory_bytes = 250 << 20;
  EXPECT_TRUE(size_runtime(machine_with(2, 256), &runtime).warning.starts_with("runtime.memory"));
  EXPECT_EQ(runtime.memory_bytes, 250 << 20);
}

}  // namespace
}  // namespace greyd
