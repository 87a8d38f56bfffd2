// Leader balancing while nodes are down, and after they return.
#include <gtest/gtest.h>

#include <algorithm>

#include "layout/placement.h"
#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

// Each group is led by the first replica of its target whose node is up.
struct OutageCluster : PlacedCluster {
  OutageCluster(uint32_t nodes, uint32_t shards, uint32_t factor = 3)
      : PlacedCluster(nodes, shards, factor) {
    settle();
    moves = 0;
  }

  void stop(uint32_t node) {
    seen.nodes.erase(node);
    elect();
  }
  void start(uint32_t node, const char* version = "1") {
    seen.nodes[node] = {.reachable = true, .version = version};
    elect();
  }
  void elect() {
    arrive();
    for (ObservedGroup& each : seen.groups) {
      const auto live = std::ranges::count(each.replicas, true, &ObservedReplica::live);
      each.known = 2 * live > std::ssize(each.replicas);
      if (!each.known) continue;
      each.leader =
          std::ranges::find(each.replicas, true, &ObservedReplica::live)->placement.node_number;
      for (ObservedReplica& replica : each.replicas) {
        if (replica.placement.node_number == lagging) replica.up_to_date = false;
      }
    }
  }

  // Plans every ten seconds. Returns how many shard targets were written.
  size_t run(uint32_t seconds) {
    size_t written = 0;
    for (uint32_t elapsed = 0; elapsed < seconds; elapsed += 10) {
      for (const NewTarget& next : look().targets) written += next.group != kControlGroup ? 1 : 0;
      elect();
    }
    return written;
  }

  // The largest difference in shards led between two nodes that are up.
  int64_t imbalance() const {
    std::vector<int64_t> led;
    led.reserve(seen.nodes.size());
    for (const auto& node : seen.nodes) {
      led.push_back(std::ranges::count(seen.groups.begin() + group_of_shard(0), seen.groups.end(),
                                       node.first, &ObservedGroup::leader));
    }
    return std::ranges::max(led) - std::ranges::min(led);
  }

  uint32_t lagging = 0;
};

TEST(LeaderBalanceTest, LeadersAreEvenDuringAndAfterAnOutage) {
  for (const auto& [nodes, shards] :
       {std::pair(3U, 32U), {5, 32}, {5, 60}, {7, 32}, {7, 70}, {25, 256}, {64, 1024}}) {
    OutageCluster cluster(nodes, shards);
    for (const uint32_t node : {1U, 2U, nodes}) {
      SCOPED_TRACE(::testing::Message() << "node " << node << " of " << nodes);
      cluster.stop(node);
      cluster.run(30);
      EXPECT_LE(cluster.imbalance(), 1);
      EXPECT_EQ(cluster.run(20), 0U);
      cluster.start(node);
      cluster.run(10);
      EXPECT_LE(cluster.imbalance(), 1);
      EXPECT_EQ(cluster.run(20), 0U);
    }
    EXPECT_EQ(cluster.moves, 0U);
  }
}

TEST(LeaderBalanceTest, EachFailureHasItsOwnGracePeriod) {
  OutageCluster cluster(7, 70, 5);
  for (const uint32_t node : {3, 4}) {
    cluster.stop(node);
    EXPECT_EQ(cluster.run(20), 0U);
    cluster.run(10);
    EXPECT_LE(cluster.imbalance(), 1);
  }
}

TEST(LeaderBalanceTest, ShortRestartsDoNotAddUp) {
  OutageCluster cluster(5, 60);
  for (int restart = 0; restart < 3; ++restart) {
    cluster.stop(3);
    EXPECT_EQ(cluster.run(20), 0U);
    cluster.start(3);
    EXPECT_EQ(cluster.run(10), 0U);
  }
}

TEST(LeaderBalanceTest, AnUpgradeExtendsTheGracePeriod) {
  OutageCluster cluster(5, 60);
  cluster.start(1, "2");
  cluster.stop(2);
  EXPECT_EQ(cluster.run(300), 0U);
  cluster.run(10);
  EXPECT_EQ(cluster.imbalance(), 0);
  cluster.start(2, "2");
  cluster.run(10);
  EXPECT_EQ(cluster.imbalance(), 0);
}

TEST(LeaderBalanceTest, ANewControlLeaderKeepsTheBalance) {
  OutageCluster cluster(5, 60);
  cluster.stop(3);
  EXPECT_GT(cluster.run(30), 0U);
  cluster.memory = {};
  EXPECT_EQ(cluster.run(60), 0U);
}

TEST(LeaderBalanceTest, BalancingWaitsALimitedTimeForAReturningNode) {
  for (const bool catches_up : {true, false}) {
    OutageCluster cluster(5, 60);
    cluster.stop(3);
    cluster.run(30);
    cluster.lagging = 3;
    cluster.start(3);
    EXPECT_EQ(cluster.run(catches_up ? 60 : 600), 0U);
    if (catches_up) cluster.arrive();
    EXPECT_GT(cluster.run(10), 0U);
  }
}

TEST(LeaderBalanceTest, ANodeThatOthersCanReachHasNotFailed) {
  OutageCluster cluster(5, 60);
  cluster.stop(3);
  cluster.seen.heard = {3};
  EXPECT_EQ(cluster.run(60), 0U);
}

TEST(LeaderBalanceTest, AShardWithoutAWriteQuorumKeepsItsLeader) {
  OutageCluster cluster(3, 32);
  cluster.state.cluster.write_quorum = 3;
  cluster.stop(3);
  EXPECT_EQ(cluster.run(60), 0U);
}

TEST(LeaderBalanceTest, NothingChangesWhileAShardHasNoLeader) {
  OutageCluster cluster(7, 70);
  cluster.stop(3);
  cluster.stop(4);
  EXPECT_EQ(cluster.run(60), 0U);
}

}  // namespace
}  // namespace grey::kv
