#include "control/what_if.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "control/membership.h"
#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

void stop(PlacedCluster* cluster, uint32_t number) {
  cluster->seen.nodes[number].reachable = false;
  cluster->arrive();
}

TEST(WhatIfTest, AGivenUpNodeLeavesTheOthersAQuorum) {
  PlacedCluster cluster(3, 4, 3);
  stop(&cluster, 3);
  const WhatIf one = if_given_up(cluster.state, cluster.seen, 3);
  EXPECT_TRUE(one.stops_nothing());
  EXPECT_EQ(one.fragile, 5u) << "two voters tolerate nothing";
  EXPECT_EQ(one.groups[1].live_before, 2u);
  EXPECT_EQ(one.groups[1].voters_after, 2u);
  stop(&cluster, 2);
  const WhatIf two = if_given_up(cluster.state, cluster.seen, 3);
  EXPECT_EQ(two.without_quorum, 5u) << "one of three lives, and cannot leave the others out";
  EXPECT_FALSE(two.stops_nothing());
}

// What is committed under a quorum of all replicas needs the one that is gone.
TEST(WhatIfTest, AQuorumThatNeedsTheDeadNodeHasToBeLoweredFirst) {
  PlacedCluster cluster(3, 4, 3);
  stop(&cluster, 3);
  cluster.seen.heard = {1, 2};
  EXPECT_EQ(why_not_give_up(cluster.state, cluster.seen, 3), "");
  cluster.state.cluster.write_quorum = 3;
  EXPECT_THAT(why_not_give_up(cluster.state, cluster.seen, 3),
              AllOf(HasSubstr("4 shards"), HasSubstr("greyctl cluster set write_quorum=2")));
}

TEST(WhatIfTest, WhatWouldStopIsNamedFirst) {
  PlacedCluster cluster(5, 20, 3);
  stop(&cluster, 1);
  // Shard s stands on nodes s+1 to s+3, modulo 5; node 2 is heard by everybody.
  const WhatIf loss = if_given_up(cluster.state, cluster.seen, 2);
  EXPECT_EQ(loss.stopped, 8u) << "1 and 2 of three";
  ASSERT_EQ(loss.named.size(), kNamedGroups);
  for (const uint32_t group : loss.named) {
    EXPECT_TRUE(cluster.state.groups[group].on(1) && cluster.state.groups[group].on(2)) << group;
  }
}

TEST(WhatIfTest, AZoneTakesItsVotesWithItAndTheyGoOnCounting) {
  PlacedCluster spread(6, 12, 3, 3);
  const WhatIf one = if_zone_fails(spread.state, spread.seen, "zone-1");
  EXPECT_TRUE(one.stops_nothing());
  EXPECT_EQ(one.fragile, 13u) << "a majority is left, and no more";
  PlacedCluster two_zones(4, 4, 3, 2);
  EXPECT_EQ(if_zone_fails(two_zones.state, two_zones.seen, "zone-1").stopped, 3u);
  two_zones.group(1).known = false;
  EXPECT_EQ(if_zone_fails(two_zones.state, two_zones.seen, "zone-1").unknown, 1u);
}

TEST(WhatIfTest, EachZoneIsTold) {
  PlacedCluster cluster(3, 4, 3, 2);
  const auto zones = zone_outlooks(cluster.state, cluster.seen);
  ASSERT_EQ(zones.size(), 2u);
  for (const ZoneOutlook& zone : zones) {
    EXPECT_EQ(zone.loss.stopped, zone.members == 2 ? 5u : 0u) << zone.zone;
  }
  EXPECT_TRUE(zone_outlooks(PlacedCluster(3, 4, 3).state, cluster.seen).empty());
}

TEST(WhatIfTest, RemovingNeedsNodesAndRoomForWhatMoves) {
  PlacedCluster cluster(4, 8, 3);
  for (ObservedGroup& group : cluster.seen.groups) group.bytes = uint64_t{10} << 30;
  EXPECT_EQ(why_not_remove(cluster.state, cluster.seen, 4), "");
  for (auto& [number, node] : cluster.seen.nodes) {
    node.disk_bytes = uint64_t{100} << 30;
    node.disk_free = uint64_t{30} << 30;
  }
  EXPECT_EQ(
      why_not_remove(cluster.state, cluster.seen, 4),
      "60 GiB must move, but the other nodes have disk space for only 45 GiB: add a node first");
  cluster.member(1).state = MemberPhase::draining;
  EXPECT_THAT(why_not_remove(cluster.state, cluster.seen, 4),
              HasSubstr("greyctl cluster set replication_factor=2"));
}

TEST(WhatIfTest, ANodeHoldsNothingOnceNeitherTargetsNorGroupsNameIt) {
  PlacedCluster cluster(4, 4, 3);
  cluster.member(4).state = MemberPhase::draining;
  EXPECT_FALSE(holds_nothing(cluster.state, cluster.seen, 4));
  cluster.settle();
  EXPECT_TRUE(holds_nothing(cluster.state, cluster.seen, 4)) << "but a learner of group 0";
  cluster.group(2).joint = true;
  EXPECT_FALSE(holds_nothing(cluster.state, cluster.seen, 4));
}

}  // namespace
}  // namespace grey::kv
