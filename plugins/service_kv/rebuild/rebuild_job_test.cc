#include "rebuild/rebuild_job.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "layout/outages.h"
#include "layout/placement.h"
#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

using ::testing::Contains;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;

constexpr int kRoundsPerDelay = 180;  // 30 minutes; PlacedCluster::look() takes 10 s

// The steps of the scheduler, on a cluster whose groups follow their targets on request.
struct HealingCluster : PlacedCluster {
  explicit HealingCluster(uint32_t nodes, uint32_t zones = 0, uint32_t factor = 3)
      : PlacedCluster(nodes, 20, factor, zones) {
    state.cluster.level = kRebuildLevel;
    state.settings[kRebuildAfter.name] = std::to_string(kNewClusterRebuildAfterS);
    for (const auto& [number, node] : seen.nodes) seen.heard.insert(number);
    settle();
  }

  void set_up(uint32_t node, bool is_up) {
    if (is_up) {
      seen.nodes[node] = seen.nodes.begin()->second;
      seen.heard.insert(node);
    } else {
      seen.nodes.erase(node);
      seen.heard.erase(node);
    }
    for (ObservedGroup& each : seen.groups) {
      for (ObservedReplica& replica : each.replicas) {
        if (replica.placement.node_number == node) replica.live = replica.up_to_date = is_up;
      }
    }
  }

  PlacerPlan rounds(int count) {
    PlacerPlan plan;
    for (int i = 0; i < count; ++i) {
      clock.see(state, seen);
      advance_rebuilds(&state, seen, clock, seen.at_ns / 1'000'000);
      plan = look();
      note_rebuild_obstacles(&state, seen, plan);
    }
    return plan;
  }

  void fail_until_rebuild(uint32_t node) {
    set_up(node, false);
    rounds(kRoundsPerDelay + 1);
  }

  void finish_moves() {
    for (int i = 0; i < 40; ++i) {
      arrive();
      rounds(1);
    }
  }

  const Job& last_job() const { return state.jobs.rbegin()->second; }

  std::vector<uint32_t> control_voters() const {
    std::vector<uint32_t> voters;
    for (const ReplicaPlacement& replica : state.groups[kControlGroup].replicas) {
      if (replica.role == ReplicaRole::voter) voters.push_back(replica.node_number);
    }
    return voters;
  }

  OutageClock clock;
};

TEST(RebuildJobTest, TwoMembersAreRebuiltInTurnAndGetTheirShareBack) {
  HealingCluster cluster(5);
  cluster.set_up(2, false);
  cluster.rounds(kRoundsPerDelay);
  EXPECT_THAT(cluster.state.jobs, IsEmpty());
  EXPECT_EQ(cluster.replicas()[2], 12U);
  cluster.rounds(1);
  ASSERT_EQ(cluster.state.jobs.size(), 1U);
  EXPECT_EQ(cluster.last_job().replicas, 12U);
  cluster.finish_moves();
  EXPECT_EQ(cluster.last_job().state, JobState::done);
  EXPECT_EQ(cluster.replicas()[2], 0U);
  EXPECT_THAT(cluster.control_voters(), Not(Contains(2U)));
  EXPECT_EQ(cluster.rounds(kRoundsPerDelay * 2).rests, "") << "splits and balancing continue";
  EXPECT_EQ(cluster.state.jobs.size(), 1U);

  cluster.fail_until_rebuild(1);
  cluster.finish_moves();
  EXPECT_THAT(cluster.control_voters(), ::testing::UnorderedElementsAre(3U, 4U, 5U));
  EXPECT_EQ(cluster.replicas()[3], 20U);

  cluster.state.settings.clear();
  EXPECT_EQ(cluster.rounds(2).rests, "") << "also once rebuilds are turned off";

  cluster.set_up(1, true);
  cluster.set_up(2, true);
  cluster.finish_moves();
  EXPECT_THAT(cluster.replicas(), Each(Pair(::testing::_, 12U)));
  EXPECT_EQ(cluster.control_voters().size(), 5U);
  EXPECT_THAT(outages_of(cluster.state), IsEmpty());
}

TEST(RebuildJobTest, AReportRestartsTheCountdownAndALinkOnlyPausesIt) {
  HealingCluster cluster(5);
  cluster.set_up(2, false);
  cluster.rounds(kRoundsPerDelay - 1);
  cluster.set_up(2, true);
  cluster.rounds(1);
  cluster.set_up(2, false);
  cluster.rounds(kRoundsPerDelay - 1);
  cluster.seen.heard.insert(2);
  cluster.rounds(kRoundsPerDelay);
  EXPECT_THAT(cluster.state.jobs, IsEmpty());
  cluster.seen.heard.erase(2);
  cluster.rounds(3);
  EXPECT_EQ(cluster.state.jobs.size(), 1U);
}

TEST(RebuildJobTest, ANewLeaderContinuesTheCountdownWithoutTheTimeInBetween) {
  HealingCluster cluster(5);
  cluster.set_up(2, false);
  cluster.rounds(kRoundsPerDelay / 2 + 1);
  cluster.clock = OutageClock();
  cluster.seen.at_ns += uint64_t{86'400} * 1'000'000'000;
  cluster.rounds(kRoundsPerDelay / 2);
  EXPECT_THAT(cluster.state.jobs, IsEmpty());
  cluster.rounds(1);
  EXPECT_EQ(cluster.state.jobs.size(), 1U);
}

TEST(RebuildJobTest, NeitherALostQuorumNorAPausedLeaderCounts) {
  HealingCluster cluster(5);
  for (const uint32_t node : {2U, 3U, 4U}) cluster.set_up(node, false);
  cluster.rounds(kRoundsPerDelay * 2);
  cluster.set_up(3, true);
  cluster.set_up(4, true);
  cluster.rounds(2);
  cluster.seen.at_ns += uint64_t{86'400} * 1'000'000'000;
  cluster.rounds(2);
  EXPECT_THAT(cluster.state.jobs, IsEmpty());
}

TEST(RebuildJobTest, AMemberThatReturnsKeepsWhatHasNotMoved) {
  HealingCluster cluster(5);
  cluster.fail_until_rebuild(2);
  ASSERT_LT(cluster.replicas()[2], 12U);
  cluster.set_up(2, true);
  cluster.rounds(1);
  EXPECT_EQ(cluster.last_job().note, "node-2 has returned");
  for (uint32_t group = 1; group < cluster.state.groups.size(); ++group) {
    EXPECT_TRUE(has_arrived(cluster.state.groups[group], cluster.group(group))) << group;
  }
}

TEST(RebuildJobTest, ItNeedsTheSettingAndTheFeatureLevel) {
  HealingCluster off(5);
  off.state.settings.clear();
  HealingCluster old(5);
  old.state.cluster.level = kRebuildLevel - 1;
  for (HealingCluster* cluster : {&off, &old}) {
    cluster->fail_until_rebuild(2);
    EXPECT_THAT(cluster->state.jobs, IsEmpty());
    EXPECT_THAT(cluster->state.others, IsEmpty());
  }
}

TEST(RebuildJobTest, ACancelledJobStartsAgainOnlyOnRequest) {
  HealingCluster cluster(5);
  cluster.fail_until_rebuild(2);
  cluster.state.jobs.begin()->second.state = JobState::cancelled;
  cluster.finish_moves();
  cluster.rounds(kRoundsPerDelay * 2);
  EXPECT_EQ(cluster.state.jobs.size(), 1U);
  EXPECT_GT(cluster.replicas()[2], 0U);
  forget_cancelled_rebuilds(&cluster.state);
  cluster.rounds(1);
  EXPECT_EQ(cluster.state.jobs.size(), 2U);
}

TEST(RebuildJobTest, ThreeNodesKeepTheirReplicasAndVotesUntilOneIsAdded) {
  HealingCluster cluster(3);
  cluster.fail_until_rebuild(2);
  EXPECT_THAT(cluster.last_job().note, HasSubstr("no other running node"));
  EXPECT_THAT(cluster.control_voters(), Contains(2U));
  cluster.seen.heard.insert(cluster.add());
  cluster.finish_moves();
  EXPECT_EQ(cluster.last_job().state, JobState::done);
  EXPECT_THAT(cluster.control_voters(), ::testing::UnorderedElementsAre(1U, 3U, 4U));
}

TEST(RebuildJobTest, TheControlGroupKeepsAsManyVotersAsAShard) {
  HealingCluster cluster(5, 0, 5);
  cluster.fail_until_rebuild(2);
  EXPECT_EQ(cluster.control_voters().size(), 5U);
}

TEST(RebuildJobTest, ReplicasStayInTheirZone) {
  HealingCluster cluster(6, 3);
  cluster.fail_until_rebuild(1);
  cluster.finish_moves();
  EXPECT_EQ(cluster.replicas()[4], 20U);
  cluster.fail_until_rebuild(4);
  cluster.finish_moves();
  EXPECT_EQ(cluster.replicas()[4], 20U);
  EXPECT_THAT(cluster.control_voters(), Contains(4U));
  EXPECT_THAT(cluster.last_job().note, HasSubstr("add a node in zone zone-1"));
}

TEST(RebuildJobTest, FullDisksAndAHighWriteQuorumAreReported) {
  HealingCluster full(4);
  for (auto& [number, node] : full.seen.nodes) node.disk_free = node.disk_bytes / 10;
  HealingCluster strict(4);
  strict.state.cluster.write_quorum = 3;
  for (const auto& [cluster, reason] :
       {std::pair(&full, "disk space"), {&strict, "write_quorum"}}) {
    cluster->fail_until_rebuild(2);
    EXPECT_EQ(cluster->replicas()[2], 15U);
    EXPECT_THAT(cluster->last_job().note, HasSubstr(reason));
  }
}

TEST(RebuildJobTest, AShardWithoutAQuorumStaysWhileTheOthersMove) {
  HealingCluster cluster(5);
  const GroupTarget before = cluster.state.groups[1];
  cluster.group(1).known = false;
  cluster.set_up(before.replicas[1].node_number, false);
  cluster.fail_until_rebuild(before.replicas[0].node_number);
  EXPECT_EQ(cluster.state.groups[1], before);
  EXPECT_GT(cluster.moves, 0U);
  EXPECT_THAT(cluster.last_job().note, HasSubstr("shard 0: has no quorum"));
}

TEST(OutagesTest, RecordsSurviveEncodingAndMalformedOnesAreSkipped) {
  ControlState state;
  state.others = {{"access", "rules"}, {"outage/9", "1 2 3"}, {"quota/a", "5"}};
  const Outages outages = {{2, {60'000, UINT64_MAX, 0}}, {70, {1, 2, 3}}};
  set_outages(outages, &state);
  EXPECT_EQ(state.others.size(), 4U);
  state.others.insert({{"outage/x", "1 2 3"}, {"outage/3", "1 2"}, {"outage/4", ""}});
  EXPECT_EQ(outages_of(state), outages);
}

}  // namespace
}  // namespace grey::kv
