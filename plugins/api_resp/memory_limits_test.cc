// The limits that follow runtime.memory.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "pubsub/pubsub_limits.h"
#include "scripting/script_cache.h"
#include "testing_session.h"

namespace grey::resp {
namespace {

using MemoryLimitsTest = RespSessionTest;

TEST_F(MemoryLimitsTest, FollowTheNodesMemoryUpToTwoGibibytes) {
  const auto expect = [this](const char* memory, uint64_t cache_mib, uint64_t queue_mib) {
    host_.settings["runtime.memory"] = memory;
    EXPECT_EQ(script_cache_limit(host_.config()), cache_mib << 20) << memory;
    EXPECT_EQ(message_queue_limit(host_.config(), 16 << 20), queue_mib << 20) << memory;
  };
  expect("256MiB", 8, 24);
  expect("1GiB", 32, 32);
  expect("2GiB", 64, 64);
  expect("64GiB", 64, 64);
}

TEST_F(MemoryLimitsTest, AMessageQueueGrowsWithTheLargestMessage) {
  host_.settings["runtime.memory"] = "256MiB";
  EXPECT_EQ(message_queue_limit(host_.config(), 256 << 20), kMaxPublishBytes + (8 << 20));
}

}  // namespace
}  // namespace grey::resp
