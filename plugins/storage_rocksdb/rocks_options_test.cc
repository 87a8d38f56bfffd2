#include "rocks_options.h"

#include <gtest/gtest.h>

#include <string>

#include "grey/testkit/fake_host.h"
#include "rocks_descriptors.h"

namespace grey::rocks {
namespace {

rocksdb::Options options_of_machine(int loops, uint64_t memory_mib) {
  testkit::FakeHost host;
  host.settings["runtime.loops"] = std::to_string(loops);
  host.settings["runtime.memory"] = std::to_string(memory_mib << 20);
  return make_options(host.config());
}

TEST(RocksOptions, ASmallMachineGetsSmallDefaults) {
  const rocksdb::Options options = options_of_machine(1, 256);
  EXPECT_EQ(options.write_buffer_size, 16U << 20);
  EXPECT_EQ(options.max_bytes_for_level_base, 64U << 20);
  EXPECT_EQ(options.max_background_jobs, 2);
  EXPECT_EQ(options.max_open_files, most_open_tables(4096));
}

TEST(RocksOptions, DefaultsGrowWithLoopsAndMemory) {
  const rocksdb::Options options = options_of_machine(31, 16'384);
  EXPECT_EQ(options.write_buffer_size, 256U << 20);
  EXPECT_EQ(options.max_bytes_for_level_base, 1U << 30);
  EXPECT_EQ(options.max_background_jobs, 9);
  EXPECT_EQ(options.max_open_files, most_open_tables(16'384));
  EXPECT_EQ(options_of_machine(31, 512).write_buffer_size, 32U << 20);
  EXPECT_EQ(options_of_machine(1, 16'384).write_buffer_size, 64U << 20);
}

}  // namespace
}  // namespace grey::rocks
