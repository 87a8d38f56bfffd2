// What the placer decides in one look or a few. Whole clusters: placer_moves_test.cc.
#include "control/placer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Field;
using ::testing::IsEmpty;

auto blocks(const std::string& reason) {
  return Contains(Field("reason", &Blocker::reason, reason));
}

// How many shards have a replica on the node, by their targets.
size_t held(const PlacedCluster& cluster, uint32_t node) {
  size_t held = 0;
  for (size_t group = 1; group < cluster.state.groups.size(); ++group) {
    held += cluster.state.groups[group].on(node) != nullptr;
  }
  return held;
}

TEST(PlacerTest, ADrainingNodeStopsLeadingAtOnceAndIsEmptiedByTurns) {
  PlacedCluster cluster(8, 1000, 3);
  cluster.settle();
  cluster.member(2).state = MemberPhase::draining;
  const size_t before = cluster.moves;
  const PlacerPlan plan = cluster.look();
  std::map<uint32_t, uint32_t> into;
  std::map<uint32_t, uint32_t> out_of;
  for (const NewTarget& next : plan.targets) {
    if (next.group == kControlGroup) continue;
    EXPECT_NE(next.target.replicas.front().node_number, 2u);
    for (const ReplicaPlacement& replica : next.target.replicas) {
      if (cluster.group(next.group).on(replica.node_number)) continue;
      ++into[replica.node_number];
      ++out_of[cluster.group(next.group).leader];
    }
  }
  EXPECT_GE(into.size(), 5u) << "many take some at the same time";
  for (const auto& [node, fills] : into) EXPECT_LE(fills, 2u) << node;
  for (const auto& [node, fills] : out_of) EXPECT_LE(fills, 2u) << node;
  EXPECT_EQ(cluster.moves - before + plan.moves_waiting, 375u);
  EXPECT_THAT(cluster.look().targets, IsEmpty()) << "until some have arrived";
}

TEST(PlacerTest, BalancingUsesHalfOfTheConcurrentMovesAndAtLeastOne) {
  for (const auto& [setting, expected] : {std::pair{"1", 1u}, {"8", 4u}, {"invalid", 1u}}) {
    PlacedCluster cluster(3, 64, 3);
    cluster.settle();
    cluster.state.settings["concurrent_moves"] = setting;
    const uint32_t added = cluster.add();
    cluster.look();
    EXPECT_EQ(held(cluster, added), expected) << setting;
  }
}

TEST(PlacerTest, DrainingNeverLeavesAGroupWithFewerReplicas) {
  PlacedCluster cluster(3, 4, 3);
  cluster.member(2).state = MemberPhase::draining;
  EXPECT_THAT(cluster.look().blockers, blocks("no other node can take the replica of node-2"));
  EXPECT_EQ(held(cluster, 2), 4u);
  cluster.add();
  cluster.settle();
  EXPECT_EQ(held(cluster, 2), 0u);
  EXPECT_EQ(held(cluster, 4), 4u);
}

TEST(PlacerTest, AGroupThatChangesItsReplicasIsLeftToIt) {
  PlacedCluster cluster(4, 1, 3);
  cluster.member(2).state = MemberPhase::draining;
  cluster.group(1).joint = true;
  cluster.look();
  EXPECT_EQ(held(cluster, 2), 1u);
  cluster.group(1).joint = false;
  cluster.look();
  EXPECT_EQ(held(cluster, 2), 0u);
}

TEST(PlacerTest, ALostNodeIsNamedNoMoreAndItsReplicasAreMadeAnew) {
  PlacedCluster cluster(4, 4, 3);
  cluster.lose(2);
  cluster.look();
  EXPECT_EQ(held(cluster, 2), 0u) << "at once, whatever can be filled now";
  cluster.settle();
  for (const uint32_t node : {1, 3, 4}) EXPECT_EQ(held(cluster, node), 4u);
}

TEST(PlacerTest, AGroupThatIsLostAsAWholeIsLeftAlone) {
  PlacedCluster cluster(3, 3, 1);
  cluster.lose(2);
  cluster.group(2).known = false;
  EXPECT_THAT(cluster.look().blockers,
              blocks("has no quorum: start its nodes, or see greyctl recover plan"));
  EXPECT_EQ(held(cluster, 2), 1u);
}

TEST(PlacerTest, TheFactorGrowsWithTheClusterUnlessItWasGiven) {
  PlacedCluster cluster(1, 4, 1);
  for (const uint32_t expected : {2u, 3u, 3u}) {
    cluster.add();
    cluster.settle();
    EXPECT_EQ(cluster.state.cluster.replication_factor, expected);
    EXPECT_EQ(cluster.state.groups[1].replicas.size(), expected);
  }
  cluster.state.cluster.factor_grows = false;
  cluster.state.cluster.replication_factor = 2;
  EXPECT_EQ(cluster.settle(), 0u) << "to have fewer nothing has to move";
  EXPECT_EQ(cluster.state.groups[1].replicas.size(), 2u);
}

TEST(PlacerTest, ASuccessorIsWaitedForAndTakesAll) {
  PlacedCluster cluster(4, 8, 3);
  cluster.settle();
  const size_t moved = held(cluster, 2);
  const uint32_t successor = cluster.add(2);
  cluster.member(2).state = MemberPhase::draining;
  cluster.member(successor).state = MemberPhase::joining;
  EXPECT_THAT(cluster.look().blockers, blocks("waiting for node-5 to join"));
  EXPECT_EQ(held(cluster, 2), moved);
  cluster.member(successor).state = MemberPhase::active;
  EXPECT_EQ(cluster.settle(), moved) << "each moves once";
  EXPECT_EQ(held(cluster, successor), moved);
}

TEST(PlacerTest, NothingIsEvenedOutWhileSomethingIsWrong) {
  PlacedCluster cluster(3, 12, 3);
  cluster.add();
  cluster.look();
  cluster.arrive();
  cluster.seen.nodes[1].version = "2";
  PlacerPlan plan = cluster.look();
  EXPECT_EQ(plan.rests, "nodes run different versions");
  EXPECT_THAT(plan.targets, IsEmpty());
  cluster.seen.nodes[1].version = "1";
  cluster.seen.nodes[1].reachable = false;
  EXPECT_EQ(cluster.look().rests, "node-1 is down");
  cluster.seen.nodes[1].reachable = true;
  cluster.group(3).known = false;
  plan = cluster.look();
  EXPECT_EQ(plan.rests, "a shard has no leader");
  EXPECT_THAT(plan.blockers, blocks("has no leader now"));
  cluster.group(3).known = true;
  EXPECT_THAT(cluster.look().targets, ::testing::SizeIs(1)) << "half of the fills are for balance";
}

TEST(PlacerTest, WhoTakesInNothingForAMinuteIsGivenUpForTenMinutes) {
  PlacedCluster cluster(5, 1, 3);
  cluster.member(1).state = MemberPhase::draining;
  cluster.look();
  const uint32_t first = cluster.state.groups[1].on(4) ? 4 : 5;
  const uint32_t second = 9 - first;
  for (int looks = 0; looks < 6; ++looks) EXPECT_THAT(cluster.look().targets, IsEmpty());
  const PlacerPlan plan = cluster.look();
  EXPECT_THAT(plan.blockers, blocks("node-" + std::to_string(first) +
                                    " has made no progress for at least a minute"));
  EXPECT_TRUE(cluster.state.groups[1].on(second));
  cluster.arrive();
  cluster.member(second).state = MemberPhase::draining;
  cluster.member(1).state = MemberPhase::active;
  cluster.look();
  EXPECT_TRUE(cluster.state.groups[1].on(1)) << "not the one that got stuck";
}

TEST(PlacerTest, ASecondAttemptOnANodeGetsAFullMinute) {
  PlacedCluster cluster(5, 1, 3);
  cluster.member(1).state = MemberPhase::draining;
  size_t moves = 0;
  for (int looks = 0; looks < 28; ++looks) moves += cluster.look().targets.size();
  EXPECT_EQ(moves, 5u) << "one for the control group, and one attempt in every seven looks";
}

TEST(PlacerTest, AFullDiskTakesNothing) {
  PlacedCluster cluster(5, 1, 3);
  for (const uint32_t node : {4, 5}) cluster.seen.nodes[node].disk_bytes = 1000 << 20;
  cluster.group(1).bytes = 100 << 20;
  cluster.seen.nodes[4].disk_free = 240 << 20;  // 86 % would be full
  cluster.seen.nodes[5].disk_free = 260 << 20;
  cluster.member(1).state = MemberPhase::draining;
  cluster.look();
  EXPECT_TRUE(cluster.state.groups[1].on(5));
}

TEST(PlacerTest, ShardsAreExchangedUntilBytesAreEven) {
  PlacedCluster cluster(4, 64, 1);
  for (size_t group = 1; group <= 64; ++group) {
    const bool first = cluster.state.groups[group].on(1) != nullptr;
    cluster.group(group).bytes = (first ? uint64_t{3} : uint64_t{1}) << 30;
  }
  EXPECT_GT(cluster.settle(), 0u);
  for (const auto& [node, replicas] : cluster.replicas()) EXPECT_EQ(replicas, 16u) << node;
  for (const auto& [node, bytes] : cluster.bytes()) EXPECT_NEAR(bytes >> 30, 24, 1) << node;
}

TEST(PlacerTest, WithoutAFullRoundOfReportsNothingIsPlanned) {
  PlacedCluster cluster(3, 4, 3);
  cluster.member(2).state = MemberPhase::draining;
  cluster.seen.groups.pop_back();
  const PlacerPlan plan = cluster.look();
  EXPECT_EQ(plan.rests, "the nodes have not reported yet");
  EXPECT_THAT(plan.targets, IsEmpty());
}

}  // namespace
}  // namespace grey::kv
