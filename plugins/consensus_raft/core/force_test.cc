#include <gtest/gtest.h>

#include "core/testing/lone.h"

namespace grey::raft::testing {
namespace {

Status force_with_learner(Lone* lone, LogPosition last) {
  const Configuration forced{{ReplicaId(1)}, {}, {ReplicaId(2)}, {}, {}, ReplicaId(5)};
  const Status status = lone->core->force(last, Term(100), forced);
  lone->take();
  return status;
}

TEST(ForceTest, LeadsOnlyOnceDurableAndCommitsTheWholeLog) {
  Lone lone(5, {1, 1, 2}, 2);
  ASSERT_TRUE(force_with_learner(&lone, at(2, 3)).ok());
  EXPECT_NE(lone.core->role(), Role::leader);
  EXPECT_TRUE(lone.messages.empty());
  lone.persist();
  lone.persist();
  EXPECT_TRUE(lone.core->ready_to_serve());
  EXPECT_EQ(lone.log_terms(), (std::vector<uint64_t>{1, 1, 2, 100, 101}));
  EXPECT_EQ(lone.applied, LogIndex(5));
  lone.step(4, 3, PreVoteRequest{Term(4), at(3, 9)});
  EXPECT_EQ(lone.sent<Removal>().size(), 1u);
}

TEST(ForceTest, RefusesAChangedLogADamagedLogAndALiveLeader) {
  Lone lone(5, {1, 1}, 1);
  EXPECT_EQ(force_with_learner(&lone, at(1, 1)).code, StatusCode::failed_precondition);
  lone.step(2, 1, Heartbeat{});
  EXPECT_EQ(force_with_learner(&lone, at(1, 2)).code, StatusCode::busy);
  Lone damaged(5, {1, 1}, 1, {}, at(1, 7));
  EXPECT_EQ(force_with_learner(&damaged, at(1, 2)).code, StatusCode::failed_precondition);
}

TEST(ForceTest, DropsItsOwnPendingRemoval) {
  Lone lone(3);
  lone.lead(3);
  lone.persist();
  lone.ack(2, 1);
  ASSERT_TRUE(lone.core->propose_configuration(1, {{ReplicaId(2), ReplicaId(3)}, {}}).ok());
  lone.pass(3 * kTimeoutNs);
  ASSERT_TRUE(force_with_learner(&lone, at(1, 2)).ok());
  EXPECT_EQ(lone.log_terms(), (std::vector<uint64_t>{1, 100}));
}

}  // namespace
}  // namespace grey::raft::testing
