#include "request/write_gate.h"

#include <gtest/gtest.h>

namespace grey::kv {
namespace {

GroupStatus status_of(GroupRole role, uint64_t term) {
  GroupStatus status{};
  status.role = role;
  status.term = term;
  return status;
}

TEST(WriteGate, StaysClosedUntilEveryHoldIsReleased) {
  WriteGate gate;
  gate.hold({"first", 3, 0, 100});
  gate.hold({"second", 3, 7, 100});
  EXPECT_EQ(gate.release("second")->since_ns, 7U);
  EXPECT_FALSE(gate.release("second"));
  EXPECT_FALSE(gate.empty());
  EXPECT_TRUE(gate.release("first"));
  EXPECT_TRUE(gate.empty());
}

TEST(WriteGate, AHoldEndsWithItsDeadlineOrTerm) {
  const auto survives = [](GroupRole role, uint64_t term, uint64_t now_ns) {
    WriteGate gate;
    gate.hold({"backup", 3, 0, 100});
    gate.expire(status_of(role, term), now_ns);
    return gate.release("backup").has_value();
  };
  EXPECT_TRUE(survives(GroupRole::leader, 3, 99));
  EXPECT_FALSE(survives(GroupRole::leader, 3, 100));
  EXPECT_FALSE(survives(GroupRole::leader, 4, 99));
  EXPECT_FALSE(survives(GroupRole::follower, 3, 99));
}

}  // namespace
}  // namespace grey::kv
