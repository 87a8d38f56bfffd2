// Elections after the loss of a leader that must not take a further election timeout.
#include <gtest/gtest.h>

#include "core/testing/lone.h"

namespace grey::raft::testing {
namespace {

constexpr uint64_t kStepNs = 30'000'000;
constexpr uint64_t kJitterNs = 10'000'000;

RaftOptions staggered() {
  RaftOptions options;
  options.gone_step_ns = kStepNs;
  options.gone_jitter_ns = kJitterNs;
  return options;
}

// Replica 2 was the leader, and also relayed the link between the other two.
void lose_leader_and_pre_votes(Lone* lone) {
  lone->step(2, 1, Heartbeat{});
  lone->persist();
  lone->core->peer_gone(ReplicaId(2));
  lone->pass(kStepNs + kJitterNs);
  ASSERT_EQ(lone->sent<PreVoteRequest>().size(), 2u);
  lone->pass(kTimeoutNs / 10);
  ASSERT_TRUE(lone->sent<PreVoteRequest>().empty());
}

TEST(FailoverTest, PreVotesAreRepeatedWhenAVoterReconnects) {
  Lone lone(3, {}, 1, staggered());
  lose_leader_and_pre_votes(&lone);
  lone.core->peer_back(ReplicaId(3));
  lone.pass(kJitterNs);
  EXPECT_EQ(lone.sent<PreVoteRequest>().size(), 2u);
  lone.win(3);
  EXPECT_EQ(lone.core->role(), Role::leader);
}

// Both ends of the link may be waiting, and would split the vote if they campaigned together.
TEST(FailoverTest, RepeatedPreVotesAreStaggeredByRank) {
  Configuration configuration = voters(3);
  configuration.homes = {{ReplicaId(2), 2}, {ReplicaId(3), 3}, {ReplicaId(1), 1}};
  Lone lone(SnapshotMeta{{}, 0, configuration}, {}, 1, staggered());
  lone.pass(2 * kTimeoutNs);
  ASSERT_EQ(lone.sent<PreVoteRequest>().size(), 2u);
  lone.core->peer_back(ReplicaId(3));
  lone.pass(2 * kStepNs - 1);
  EXPECT_TRUE(lone.sent<PreVoteRequest>().empty());
  lone.pass(kJitterNs + 1);
  EXPECT_EQ(lone.sent<PreVoteRequest>().size(), 2u);
}

TEST(FailoverTest, AReconnectionStartsNoCampaignOfAFollowerOrCandidate) {
  Lone follower(3, {}, 1, staggered());
  follower.step(2, 1, Heartbeat{});
  Lone candidate(3, {}, 1, staggered());
  lose_leader_and_pre_votes(&candidate);
  candidate.step(3, 1, PreVoteResponse{Term(2), true});
  candidate.persist();
  ASSERT_EQ(candidate.core->role(), Role::candidate);
  for (Lone* lone : {&follower, &candidate}) {
    lone->core->peer_back(ReplicaId(3));
    lone->pass(kTimeoutNs / 2);
    EXPECT_TRUE(lone->sent<PreVoteRequest>().empty());
  }
}

TEST(FailoverTest, APreCandidateThatHasWithdrawnTriesAgainSoon) {
  RaftOptions options = staggered();
  options.self = ReplicaId(3);
  Lone lone(3, {}, 1, options);
  lose_leader_and_pre_votes(&lone);
  lone.step(1, 1, PreVoteRequest{Term(2), {}});
  EXPECT_TRUE(lone.sent<PreVoteResponse>().at(0).second.granted);
  lone.step(1, 1, PreVoteResponse{Term(2), true});
  EXPECT_EQ(lone.core->role(), Role::pre_candidate);
  lone.pass(options.heartbeat_interval_ns + kJitterNs);
  EXPECT_EQ(lone.sent<PreVoteRequest>().size(), 2u);
  lone.step(1, 1, PreVoteResponse{Term(2), true});
  EXPECT_EQ(lone.core->role(), Role::candidate);
}

// The restarted replica's recall responses were lost with the leader that relayed them.
TEST(FailoverTest, AReplicaCampaignsSoonAfterItsRecallEnds) {
  RaftOptions options = staggered();
  options.recall = true;
  Lone lone(3, {}, 1, options);
  lone.step(2, 1, Heartbeat{});
  lone.core->peer_gone(ReplicaId(2));
  lone.pass(kStepNs + kJitterNs);
  ASSERT_TRUE(lone.core->recalling());
  EXPECT_TRUE(lone.sent<PreVoteRequest>().empty());
  lone.step(3, 1, RecallResponse{});
  lone.pass(options.heartbeat_interval_ns + kJitterNs);
  EXPECT_EQ(lone.sent<PreVoteRequest>().size(), 2u);
}

}  // namespace
}  // namespace grey::raft::testing
