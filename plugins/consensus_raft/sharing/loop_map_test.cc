#include "sharing/loop_map.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace grey::raft {
namespace {

TEST(LoopMapTest, EachFounderLeadsOnMostOfItsLoops) {
  for (const uint32_t founders : {3, 5, 7}) {
    for (const uint32_t loops : {2, 3, 4, 7, 15, 16, 31, 63}) {
      const LoopMap map(loops, 1, founders);
      std::vector<uint32_t> led(loops);
      for (uint32_t i = 0; i < 20 * loops; ++i) ++led.at(map.loop_of_group(1 + i * founders));
      EXPECT_LE(std::ranges::max(led), 25U) << loops << " loops, " << founders << " founders";
    }
  }
}

TEST(LoopMapTest, ALargeNodeRunsNoGroupsOnTheLoopsOfItsLanes) {
  const LoopMap map(31, LoopMap::default_lanes(31), 5);
  EXPECT_EQ(map.loop_of_lane(0), 29U);
  EXPECT_EQ(map.loop_of_lane(1), 30U);
  for (uint32_t group = 0; group < 100; ++group) EXPECT_EQ(map.loop_of_group(group), group % 29);
}

TEST(LoopMapTest, ALanePerLoopNeedsNoOtherLoop) {
  const LoopMap map(4, 4, 3);
  for (uint32_t group = 0; group < 40; ++group) {
    EXPECT_EQ(map.loop_of_group(group), map.loop_of_lane(map.lane_of_group(group)));
  }
}

// Earlier releases refuse more slots, and a route that is not below their number.
TEST(LoopMapTest, LivenessReachesTheLoopOfEveryGroup) {
  for (uint32_t loops = 1; loops <= 70; ++loops) {
    const LoopMap own(loops, 1 + loops % 5, loops % 8);
    ASSERT_LE(own.slots(), 64U);
    for (uint32_t group = 0; group < 300; ++group) {
      const uint32_t loop = own.loop_of_group(group);
      ASSERT_LT(loop, std::min(loops, own.slots()));
      ASSERT_TRUE(own.slot_uses_lane(group % own.slots(), own.lane_of_group(group)));
      ASSERT_EQ(own.loops_of_peer_slot(group % own.slots(), own.slots()), uint64_t{1} << loop);
      for (const uint32_t slots : {1, 4, 9, 60}) {
        ASSERT_EQ(own.loops_of_peer_slot(group % slots, slots) >> loop & 1, 1U);
      }
    }
  }
}

}  // namespace
}  // namespace grey::raft
