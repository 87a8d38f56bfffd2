#include "request/replay_gate.h"

#include <gtest/gtest.h>

namespace grey::kv {
namespace {

TEST(ReplayGateTest, ARestartedReplicaWaitsForItsWholeLogOrForItsPatience) {
  GroupStatus status{};
  status.commit_index = 8;
  status.last_index = 10;
  const ReplayGate gate(status, 100);
  EXPECT_FALSE(gate.may_serve(status, 100));
  status.applied_index = 8;
  EXPECT_FALSE(gate.may_serve(status, 99));
  EXPECT_TRUE(gate.may_serve(status, 100));
  EXPECT_FALSE(gate.caught_up(status));
  status.applied_index = 10;
  EXPECT_TRUE(gate.may_serve(status, 0));
  EXPECT_TRUE(gate.caught_up(status));
}

TEST(ReplayGateTest, ANewReplicaWaitsUntilALeaderConfirmsThatItIsCurrent) {
  GroupStatus status{};
  status.role = GroupRole::learner;
  const ReplayGate gate(status, 100);
  status.applied_index = status.commit_index = status.last_index = 5;
  EXPECT_FALSE(gate.may_serve(status, 200));
  status.current_at_ns = 150;
  EXPECT_TRUE(gate.may_serve(status, 200));
}

}  // namespace
}  // namespace grey::kv
