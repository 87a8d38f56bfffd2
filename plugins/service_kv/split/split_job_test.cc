#include "split/split_job.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/split_view.h"
#include "control/membership.h"
#include "control/quorum_check.h"
#include "shard/revision.h"
#include "split/auto_split.h"
#include "split/split_edits.h"
#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class SplitJobTest : public ::testing::Test {
 protected:
  SplitJobTest() : cluster(3, 2, 3) {
    cluster.state.cluster.level = kSplitLevel;
    for (const auto& [number, node] : cluster.seen.nodes) cluster.seen.heard.insert(number);
  }

  // As the scheduler does it; 10 s pass. New children elect leaders unless they are `stuck`.
  void look() {
    const PlacerPlan plan = cluster.look();
    now_ms += 10'000;
    advance_splits(&cluster.state, cluster.seen, &leaderless, now_ms);
    start_automatic_splits(&cluster.state, cluster.seen, plan, now_ms);
    EXPECT_EQ(check_control_state(cluster.state), "");
    const auto known = static_cast<uint32_t>(cluster.seen.groups.size());
    cluster.seen.groups.resize(cluster.state.groups.size());
    for (uint32_t group = known; group < cluster.state.groups.size() && !stuck; ++group) {
      cluster.arrive(group);
    }
  }
  void commit(uint32_t children) {
    ASSERT_TRUE(commit_split(&cluster.state, {children, 0}, 1, now_ms));
    for (const uint32_t child : {children, children + 1}) {
      for (ObservedReplica& replica : cluster.group(child).replicas) replica.has_inherited = true;
    }
  }
  void abandon(bool failed, const std::string& why = "") {
    const uint32_t children = cluster.state.splits.rbegin()->first;
    ASSERT_TRUE(abandon_split(&cluster.state, {children, 0}, why, failed, now_ms));
  }
  std::vector<uint32_t> copying_parents() const {
    std::vector<uint32_t> parents;
    for (const auto& [children, split] : cluster.state.splits) {
      if (split.phase == SplitPhase::copying) parents.push_back(split.parent);
    }
    return parents;
  }
  void resize(uint32_t group, uint64_t bytes) {
    cluster.group(group).bytes = cluster.group(group).least_bytes = bytes;
  }
  Job& begin(uint32_t subject) { return begin_split_job(&cluster.state, subject, false, now_ms); }
  std::string refusal(uint32_t subject) {
    return why_not_split({cluster.state, cluster.seen}, subject);
  }

  PlacedCluster cluster;
  LeaderlessSince leaderless;
  uint64_t now_ms = 1'000'000'000;
  bool stuck = false;
};

TEST_F(SplitJobTest, AllShardsAreSplitOnceAndOneAtATime) {
  const Job& job = begin(kAllShards);
  look();
  look();
  EXPECT_THAT(copying_parents(), ElementsAre(1));
  commit(3);
  cluster.group(4).replicas[2].has_inherited = false;
  look();
  EXPECT_EQ(cluster.state.splits[3].phase, SplitPhase::committed);
  EXPECT_THAT(copying_parents(), IsEmpty());
  cluster.group(4).replicas[2].has_inherited = true;
  look();
  EXPECT_THAT(copying_parents(), ElementsAre(2));
  commit(5);
  look();
  EXPECT_EQ(job.note, "split 2 of 2 shards; the cluster has 4");
  EXPECT_THAT(refusal(1), HasSubstr("its keys are in shards 2 and 3"));

  cluster.group(1) = cluster.group(2) = {};
  EXPECT_TRUE(check_quorums(cluster.state, cluster.seen).safe());
  EXPECT_EQ(groups_on(cluster.state, cluster.seen, 1), 4u);
  EXPECT_EQ(cluster.look().rests, "");
}

TEST_F(SplitJobTest, NeedsAQuorumAndDiskSpace) {
  EXPECT_EQ(refusal(kAllShards), "");
  resize(2, cluster.seen.nodes[3].disk_free / 4 * 3);
  EXPECT_EQ(refusal(1), "");
  EXPECT_THAT(refusal(kAllShards), HasSubstr("free disk space"));
  cluster.seen.heard = {1};
  EXPECT_THAT(refusal(1), HasSubstr("no quorum; start node-"));
}

TEST_F(SplitJobTest, WaitingForAReplicaThatCannotMoveNeedsAnOperator) {
  cluster.member(3).state = MemberPhase::draining;
  const Job& job = begin(1);
  look();
  EXPECT_THAT(copying_parents(), IsEmpty());
  const auto blocker = [&] {
    const PlacerPlan placement = cluster.look();
    return split_blockers(job, {cluster.state, cluster.seen}, placement).at(0);
  };
  const JobBlocker stranded = blocker();
  EXPECT_EQ(stranded.kind, BlockerKind::obstacle);
  EXPECT_THAT(stranded.text, HasSubstr("no other node can take the replica of node-3"));

  cluster.state.cluster.replication_factor = 2;
  cluster.look();  // this plan drops the replica
  EXPECT_EQ(blocker().kind, BlockerKind::progress);
}

TEST_F(SplitJobTest, WaitingForAReplacementToJoinNeedsNoOperator) {
  cluster.member(3).state = MemberPhase::draining;
  cluster.member(cluster.add(3)).state = MemberPhase::joining;
  const PlacerPlan placement = cluster.look();
  const auto blockers = split_blockers(begin(1), {cluster.state, cluster.seen}, placement);
  EXPECT_EQ(blockers.at(0).kind, BlockerKind::progress);
  EXPECT_THAT(blockers.at(0).text, HasSubstr("must move first"));
}

TEST_F(SplitJobTest, WaitingForAMoveNeedsAnOperatorOnceItHasStalled) {
  cluster.add();
  cluster.member(3).state = MemberPhase::draining;
  const Job& job = begin(1);
  const auto blocker = [&] {
    const PlacerPlan placement = cluster.look();
    return split_blockers(job, {cluster.state, cluster.seen}, placement).at(0);
  };
  EXPECT_EQ(blocker().kind, BlockerKind::progress);
  ASSERT_TRUE(cluster.state.groups[1].on(4));

  for (int looks = 0; looks < 6; ++looks) EXPECT_EQ(blocker().kind, BlockerKind::progress);
  const JobBlocker stalled = blocker();
  EXPECT_EQ(stalled.kind, BlockerKind::obstacle);
  EXPECT_THAT(stalled.text, HasSubstr("its replicas are moving, but node-4 has made no progress"));
  for (int looks = 0; looks < 100; ++looks) {
    ASSERT_EQ(blocker().kind, BlockerKind::obstacle) << "after " << looks << " more plans";
  }
}

TEST_F(SplitJobTest, ASingleSlotCannotBeSplit) {
  uint32_t group = 1;
  while (cluster.state.shard_map().slots(group).size() > 1) {
    group = plan_split(&cluster.state, group, 0, 0, now_ms, false);
    commit_split(&cluster.state, {group, 0}, 1, now_ms);
  }
  EXPECT_THAT(refusal(group), HasSubstr("single hash slot"));
  EXPECT_EQ(refusal(kAllShards), "");
}

TEST_F(SplitJobTest, FailsIfTheChildrenNeverElectALeader) {
  stuck = true;
  const Job& job = begin(1);
  for (int i = 0; i < 100 && job.state == JobState::running; ++i) {
    look();
    if (!copying_parents().empty() && cluster.state.splits.rbegin()->second.cancelled) {
      abandon(false);
    }
  }
  EXPECT_EQ(job.state, JobState::failed);
  EXPECT_EQ(cluster.state.splits.size(), kMaxSplitPlans);
  EXPECT_THAT(job.note, HasSubstr("elected no leader"));
}

TEST_F(SplitJobTest, OnlyTheFirstPlansFork) {
  cluster.state.cluster.level = kForkLevel;
  cluster.seen.has_durable_engine = true;
  begin(1);
  std::vector<size_t> fork_nodes;
  for (int plan = 0; plan < 3; ++plan) {
    look();
    fork_nodes.push_back(cluster.state.splits.rbegin()->second.fork_nodes.size());
    abandon(false);
  }
  EXPECT_THAT(fork_nodes, ElementsAre(3, 3, 0));
  for (const auto& [children, split] : cluster.state.splits) {
    const std::string bytes = encode_fields(kSplitFields, split);
    Split decoded;
    EXPECT_TRUE(decode_fields(view_of(bytes), kSplitFields, &decoded) && decoded == split);
  }
}

TEST_F(SplitJobTest, NoPlanForksWithAVolatileEngine) {
  cluster.state.cluster.level = kForkLevel;
  begin(1);
  look();
  EXPECT_FALSE(cluster.state.splits.begin()->second.forks());
}

TEST_F(SplitJobTest, ChildrenNeedNoLeaderUntilTheForksHaveEnded) {
  cluster.state.cluster.level = kForkLevel;
  cluster.seen.has_durable_engine = true;
  stuck = true;
  begin(1);
  const auto is_cancelled_later = [this](SplitStep step, bool is_forking) {
    cluster.group(1).split.step = step;
    cluster.group(1).is_forking = is_forking;
    for (int i = 0; i < 60; ++i) look();
    return cluster.state.splits.begin()->second.cancelled;
  };
  EXPECT_FALSE(is_cancelled_later(SplitStep::measuring, false));
  EXPECT_FALSE(is_cancelled_later(SplitStep::copying, true));
  EXPECT_TRUE(is_cancelled_later(SplitStep::copying, false));
}

TEST_F(SplitJobTest, OnlyARecoveryKeepsASealedParentFromGivingUp) {
  begin(1);
  look();
  const SplitPlanId plan{cluster.state.splits.begin()->first, 0};
  cluster.state.revision = 200 * kRevisionsPerEpoch;  // as after a lossy repair
  ASSERT_TRUE(abandon_sealed_split(&cluster.state, plan, 1, now_ms));
  cluster.state.term = first_term_of(1);
  EXPECT_FALSE(abandon_sealed_split(&cluster.state, plan, 1, now_ms));
  EXPECT_EQ(copying_parents().size(), 1U);
  cluster.state.term = 7;
  EXPECT_TRUE(abandon_sealed_split(&cluster.state, plan, 1, now_ms));
  EXPECT_TRUE(copying_parents().empty());
}

TEST_F(SplitJobTest, BalancingLeavesTheParentAloneButADrainCancelsItsSplit) {
  begin(1);
  look();
  const GroupTarget before = cluster.state.groups[1];
  cluster.seen.heard.insert(cluster.add());
  look();
  EXPECT_EQ(cluster.moves, 1u);
  EXPECT_EQ(cluster.state.groups[1], before);
  EXPECT_FALSE(cluster.state.splits[3].cancelled);
  cluster.member(2).state = MemberPhase::draining;
  look();
  EXPECT_TRUE(cluster.state.splits[3].cancelled);
}

TEST_F(SplitJobTest, AutomaticSplitsTakeTheLargestAndDoNotRepeatAFailure) {
  resize(1, 3 << 20);
  resize(2, 4 << 20);
  look();
  cluster.state.settings[kSplitSize.name] = std::to_string(2 << 20);
  cluster.group(1).replicas[1].live = false;
  look();
  EXPECT_THAT(copying_parents(), IsEmpty());
  cluster.group(1).replicas[1].live = true;
  look();
  ASSERT_THAT(copying_parents(), ElementsAre(2));
  EXPECT_NE(why_not_worth_splitting(cluster.state, cluster.state.splits[3], 1000), "");
  EXPECT_EQ(why_not_worth_splitting(cluster.state, cluster.state.splits[3], 1 << 20), "");
  abandon(true, "one hash tag fills it");
  look();
  ASSERT_THAT(copying_parents(), ElementsAre(1));

  end_job(&cluster.state.jobs.rbegin()->second, JobState::cancelled, "", now_ms);
  abandon(false);
  look();
  EXPECT_THAT(copying_parents(), IsEmpty());
  resize(2, 8 << 20);
  look();
  EXPECT_THAT(copying_parents(), ElementsAre(2));
}

TEST_F(SplitJobTest, TheJournalOfAFailedSplitIsNotGrowth) {
  resize(1, 3 << 20);
  cluster.state.settings[kSplitSize.name] = std::to_string(2 << 20);
  look();
  look();
  ASSERT_TRUE(abandon_split(&cluster.state, {3, 0}, "too many changes", true, now_ms, 4 << 20));
  resize(1, 11 << 20);
  look();
  EXPECT_THAT(copying_parents(), IsEmpty());
  now_ms += kFailedSplitPauseMs;
  look();
  EXPECT_THAT(copying_parents(), ElementsAre(1));
}

TEST_F(SplitJobTest, ThePauseAfterAFailureOutlastsTheRecordOfItsJob) {
  resize(1, 3 << 20);
  cluster.state.settings[kSplitSize.name] = std::to_string(2 << 20);
  look();
  for (uint32_t plan = 0; plan < kMaxSplitPlans; ++plan) {
    look();
    abandon(false);
  }
  cluster.state.jobs.clear();
  look();
  EXPECT_THAT(copying_parents(), IsEmpty());
}

}  // namespace
}  // namespace grey::kv
