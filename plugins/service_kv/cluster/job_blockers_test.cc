#include "cluster/job_blockers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

struct JobBlockersTest : ::testing::Test {
  JobBlockersTest() { cluster.seen.heard = {1, 2, 3, 4}; }

  // Of a job about the fourth node.
  std::vector<std::string> blockers(JobKind kind) {
    Job job;
    job.kind = kind;
    job.member = 4;
    const ScheduleView view{std::make_shared<ControlState>(cluster.state), cluster.seen, {}};
    std::vector<std::string> texts;
    worst = BlockerKind::progress;
    for (const JobBlocker& blocker : job_blockers(job, cluster.state, &view)) {
      texts.push_back(blocker.text);
      worst = std::max(worst, blocker.kind);
    }
    return texts;
  }

  PlacedCluster cluster{4, 4, 3};
  BlockerKind worst = BlockerKind::progress;  // of the last call
};

TEST_F(JobBlockersTest, AJoiningNodeIsNamedWithTheStepItLacks) {
  cluster.member(4).state = MemberPhase::joining;
  EXPECT_THAT(blockers(JobKind::add), Contains(HasSubstr("node-4 is waiting for the control")));
  cluster.seen.nodes.erase(4);
  EXPECT_THAT(blockers(JobKind::add), Contains(HasSubstr("cluster.bootstrap_peers")));
  EXPECT_THAT(blockers(JobKind::replace), Contains(HasSubstr("cluster.bootstrap_peers")));
}

TEST_F(JobBlockersTest, ARemovalNamesShardsThatDoNotListTheLeavingNode) {
  cluster.member(4).state = MemberPhase::draining;
  cluster.settle();
  cluster.group(1) = {};
  cluster.group(2).joint = true;
  EXPECT_THAT(blockers(JobKind::remove), Contains("shard 0: has no leader"));
  EXPECT_THAT(blockers(JobKind::remove), Contains(HasSubstr("shard 1: a configuration change")));
}

TEST_F(JobBlockersTest, ARemovalRepeatsWhatTheShardLeaderWaitsFor) {
  cluster.member(4).state = MemberPhase::draining;
  EXPECT_THAT(blockers(JobKind::remove), Contains(HasSubstr("queued")));
  cluster.group(2).waits_for = "node-1 lacks 2000 entries";
  EXPECT_THAT(blockers(JobKind::remove), Contains("shard 1: node-1 lacks 2000 entries"));
}

TEST_F(JobBlockersTest, TheKindOfAWaitFollowsFromTheReplicas) {
  cluster.member(4).state = MemberPhase::draining;
  ObservedGroup& group = cluster.group(2);
  group.waits_for = "any text";
  group.replicas[1].up_to_date = false;
  blockers(JobKind::remove);
  EXPECT_EQ(worst, BlockerKind::progress);
  group.replicas[1].live = false;
  blockers(JobKind::remove);
  EXPECT_EQ(worst, BlockerKind::unclear);
  group.leader_is_corrupt = true;
  blockers(JobKind::remove);
  EXPECT_EQ(worst, BlockerKind::obstacle);
}

TEST_F(JobBlockersTest, AGroupMovesUntilItsLearnersVote) {
  EXPECT_EQ(moving_groups(cluster.state, cluster.seen, {}), 0U);
  cluster.group(2).replicas[1].placement.role = ReplicaRole::learner;
  EXPECT_EQ(moving_groups(cluster.state, cluster.seen, {}), 1U);
}

TEST_F(JobBlockersTest, ALostQuorumNamesRecover) {
  cluster.seen.heard = {1, 2};
  EXPECT_THAT(blockers(JobKind::remove), Contains(HasSubstr("greyctl recover")));
  EXPECT_THAT(blockers(JobKind::give_up), Contains(HasSubstr("greyctl recover")));
}

}  // namespace
}  // namespace grey::kv
