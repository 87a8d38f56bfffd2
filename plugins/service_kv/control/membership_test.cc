#include "control/membership.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "control/quorum_check.h"
#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr uint64_t kNowMs = 1'798'000'000'000;  // 2026-12-23 04:26 UTC

Newcomer newcomer(const std::string& name, uint8_t instance) {
  Newcomer out;
  out.node_id = name;
  out.instance[0] = instance;
  return out;
}

// Three nodes, of which the second answers nobody.
struct MembershipTest : ::testing::Test {
  MembershipTest() {
    cluster.seen.nodes[2].reachable = false;
    cluster.arrive();
    cluster.seen.heard = {1, 3};
    silent[2] = cluster.seen.at_ns;
  }
  Job& replace_second(bool dead, const Newcomer& by) {
    Job& job = begin_job(&state, JobKind::replace, "there:1", kNowMs);
    job.replaces = 2;
    replace(&state, 2, dead, by, "there:1", &job, kNowMs);
    return job;
  }
  void advance(uint64_t seconds) {
    cluster.seen.at_ns += seconds * 1'000'000'000;
    advance_members(&state, cluster.seen, silent, kNowMs);
    EXPECT_EQ(check_control_state(state), "");
  }
  void let_join(uint32_t number) {
    ObservedNode& node = cluster.seen.nodes[number];
    node.reachable = true;
    node.control_revision = 1;
  }

  PlacedCluster cluster{3, 4, 3};
  ControlState& state = cluster.state;
  std::map<uint32_t, uint64_t> silent;
};

TEST_F(MembershipTest, AFailedAdmissionKeepsTheMemberThatWasToBeReplaced) {
  const Job& job = replace_second(false, newcomer("node-4", 9));
  EXPECT_FALSE(fail_admission(&state, 1, "refused", kNowMs));
  EXPECT_TRUE(fail_admission(&state, 4, "refused", kNowMs));
  EXPECT_FALSE(fail_admission(&state, 4, "refused again", kNowMs));
  advance(1);
  EXPECT_EQ(job.state, JobState::failed);
  EXPECT_EQ(job.note, "refused");
  EXPECT_EQ(state.members[2].state, MemberPhase::active);
  EXPECT_EQ(state.members[4].state, MemberPhase::removed);
}

TEST_F(MembershipTest, AWipedNodeGetsAnotherNumberInOneChange) {
  EXPECT_THAT(refuse_newcomer(state, newcomer("node-2", 9), "there:1"), HasSubstr("in use"));
  EXPECT_EQ(refuse_newcomer(state, newcomer("node-2", 9), "there:1", 2), "");
  const Job& job = replace_second(true, newcomer("node-2", 9));
  EXPECT_EQ(check_control_state(state), "");
  EXPECT_EQ(state.members[2].state, MemberPhase::lost);
  EXPECT_EQ(state.members[4].replaces, 2u);
  EXPECT_EQ(state.member_named("node-2")->number, 4u);
  EXPECT_EQ(
      why_gone(state, state.members[2]),
      "was replaced by node-2 (member #4) on 2026-12-23 04:26 UTC: empty its data directory to "
      "add it again");
  advance(1);
  EXPECT_EQ(job.state, JobState::running) << "it has not joined";
  let_join(4);
  advance(1);
  EXPECT_EQ(job.state, JobState::done);
}

TEST_F(MembershipTest, ADrainedNodeThatFallsSilentIsGivenUpOnceItsSuccessorIsThere) {
  const Job& job = replace_second(false, newcomer("node-4", 9));
  EXPECT_EQ(state.members[2].state, MemberPhase::draining);
  advance(31);
  EXPECT_EQ(state.members[2].state, MemberPhase::draining) << "nobody has come yet";
  let_join(4);
  advance(1);
  advance(1);
  EXPECT_EQ(state.members[2].state, MemberPhase::lost);
  EXPECT_EQ(job.state, JobState::done);
}

TEST_F(MembershipTest, AWipedNodeIsLetInOnlyWhereNothingNeedsItsData) {
  EXPECT_EQ(why_not_readmit(state, cluster.seen, 2), "");
  cluster.seen.heard.insert(2);
  EXPECT_THAT(why_not_readmit(state, cluster.seen, 2), HasSubstr("still reachable"));
  cluster.seen.heard.erase(2);
  cluster.seen.nodes[3].reachable = false;
  cluster.arrive();
  EXPECT_THAT(why_not_readmit(state, cluster.seen, 2), HasSubstr("no quorum"));
}

TEST_F(MembershipTest, WipedNodesAreLetInOneAtATime) {
  PlacedCluster five(5, 4, 5);
  replace(&five.state, 1, true, newcomer("node-1", 9), "there:1", nullptr, kNowMs);
  EXPECT_THAT(why_not_readmit(five.state, five.seen, 2),
              StartsWith("node-1 must finish joining first"));
}

TEST_F(MembershipTest, AForcedRemovalWaitsWhileAShardHasNoLeader) {
  Job& job = begin_job(&state, JobKind::give_up, "node-2", kNowMs);
  job.member = 2;
  begin_job(&state, JobKind::remove, "node-2", kNowMs).member = 2;
  cluster.group(2) = {};
  advance(31);
  EXPECT_TRUE(state.members[2].belongs());
  EXPECT_EQ(job.state, JobState::running);
  cluster.arrive();
  advance(1);
  EXPECT_EQ(state.members[2].state, MemberPhase::lost);
}

TEST_F(MembershipTest, AForcedRemovalFailsIfAQuorumIsLostAfterTheRequest) {
  Job& job = begin_job(&state, JobKind::give_up, "node-2", kNowMs);
  job.member = 2;
  advance(20);
  cluster.seen.heard.erase(3);
  advance(11);
  EXPECT_EQ(state.members[2].state, MemberPhase::active);
  EXPECT_EQ(job.state, JobState::failed);
  EXPECT_THAT(job.note, HasSubstr("greyctl recover plan --lost node-2,node-3"));
}

TEST_F(MembershipTest, AReplacedNodeStaysWhileAShardMayNeedIt) {
  replace_second(false, newcomer("node-4", 9));
  let_join(4);
  cluster.group(2) = {};
  advance(31);
  advance(1);
  EXPECT_EQ(state.members[2].state, MemberPhase::draining);
}

TEST_F(MembershipTest, BothHalvesOfAJointConfigurationNeedAQuorum) {
  cluster.group(1).replicas = {{{1, 1, ReplicaRole::voter}, true, true},
                               {{2, 2, ReplicaRole::outgoing}, false, false},
                               {{3, 3, ReplicaRole::incoming}, true, true}};
  EXPECT_THAT(check_quorums(state, cluster.seen).refusal(), HasSubstr("for shard 0;"));
}

TEST_F(MembershipTest, ANodeThatIsWipedWhileJoiningKeepsItsJob) {
  const Job& job = replace_second(true, newcomer("node-2", 9));
  EXPECT_EQ(why_not_readmit(state, cluster.seen, 4), "");
  readmit_wiped(&state, 4, newcomer("node-2", 10), kNowMs);
  EXPECT_EQ(state.members[5].replaces, 2u);
  let_join(5);
  advance(1);
  EXPECT_EQ(job.state, JobState::done);
}

TEST_F(MembershipTest, ARemovalContinuesWhenAReplacementOfTheSameMemberIsCancelled) {
  begin_job(&state, JobKind::remove, "node-2", kNowMs).member = 2;
  Job& replacement = replace_second(false, newcomer("node-4", 9));
  keep_replaced(&state, replacement, kNowMs);
  end_job(&replacement, JobState::cancelled, "", kNowMs);
  advance(1);
  EXPECT_EQ(state.members[2].state, MemberPhase::draining);
}

TEST_F(MembershipTest, WhoHasMovedGetsTheAddressAtWhichItAnswers) {
  cluster.seen.moved[3] = "elsewhere:1";
  advance(1);
  EXPECT_EQ(state.members[3].raft_address, "elsewhere:1");
}

}  // namespace
}  // namespace grey::kv
