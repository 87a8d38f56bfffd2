// A follower's read request counts toward the quorum that confirms the leader.
#include <gtest/gtest.h>

#include "core/testing/lone.h"

namespace grey::raft::testing {
namespace {

// Replica 1 leads term 1 and has committed its first entry.
void establish(Lone* leader, uint64_t count) {
  leader->lead(count);
  leader->persist();
  for (uint64_t peer = 2; peer <= count; ++peer) leader->ack(peer, 1);
}

bool responds_at_once(Lone* leader, uint64_t from, bool confirms_leader) {
  leader->step(from, 1, ReadIndexRequest{7, confirms_leader});
  const auto responses = leader->sent<ReadIndexResponse>();
  return !responses.empty() && !responses[0].second.refused;
}

TEST(FollowerReadTest, TwoOfThreeVotersNeedNoRound) {
  Lone leader(3);
  establish(&leader, 3);
  EXPECT_TRUE(responds_at_once(&leader, 2, true));
  EXPECT_FALSE(responds_at_once(&leader, 2, false));
  EXPECT_FALSE(responds_at_once(&leader, 4, true)) << "not a voter";
  leader.read(1);
  EXPECT_TRUE(responds_at_once(&leader, 3, true));
  EXPECT_TRUE(leader.reads.empty()) << "the request may be older than the leader's own read";
}

TEST(FollowerReadTest, ALargerQuorumNeedsARound) {
  Lone of_five(5);
  establish(&of_five, 5);
  EXPECT_FALSE(responds_at_once(&of_five, 2, true));
  Lone of_three(3);
  establish(&of_three, 3);
  of_three.core->set_quorums(2, 3);
  EXPECT_FALSE(responds_at_once(&of_three, 2, true));
}

TEST(FollowerReadTest, ANewLeaderCommitsAnEntryFirst) {
  Lone leader(3);
  leader.lead(3);
  EXPECT_FALSE(responds_at_once(&leader, 2, true));
}

TEST(FollowerReadTest, AReplicaThatMayHaveForgottenAVoteConfirmsNothing) {
  for (const bool is_damaged : {false, true}) {
    Lone follower(3, {1}, 1, {}, is_damaged ? std::optional(at(1, 9)) : std::nullopt);
    follower.step(2, 1, Heartbeat{at(0, 0), 1, false});
    follower.read(1);
    EXPECT_EQ(follower.sent<ReadIndexRequest>().at(0).second.confirms_leader, !is_damaged);
  }
}

}  // namespace
}  // namespace grey::raft::testing
