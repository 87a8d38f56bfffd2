#include "request/split_throttle.h"

#include <gtest/gtest.h>

#include "shard/txn.h"

namespace grey::kv {
namespace {

// Writes start at 0 and time out at 100. The first credit is spent.
class SplitThrottleTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kValue = 32 << 10;

  SplitThrottleTest() {
    throttle.renew(0, 1000);
    throttle.journal_grew(SplitThrottle::kFirstCredit);
  }

  SplitAdmission write(uint64_t bytes, uint64_t now_ns = 0,
                       OperationKind kind = OperationKind::put) {
    Operation operation(kind);
    operation.payload = Buffer::allocate(bytes);
    operation.deadline_ns = 100;
    const SplitAdmission admission = throttle.admit(operation, now_ns);
    if (admission != SplitAdmission::proceed) return admission;
    throttle.proposed(&operation, now_ns);
    throttle.journal_grew(bytes);
    throttle.resolved(&operation);
    return admission;
  }
  int flood(uint64_t bytes) {
    int count = 0;
    while (count < 1000 && write(bytes) == SplitAdmission::proceed) ++count;
    return count;
  }

  SplitThrottle throttle{[] {}};
};

TEST_F(SplitThrottleTest, WritersGetAShareOfTheProgress) {
  EXPECT_EQ(flood(kValue), 0);
  throttle.copied(16 * kValue);
  EXPECT_EQ(flood(kValue), 4);
  throttle.replayed(16 * kValue);
  EXPECT_EQ(flood(kValue), 8);
  throttle.copied(1000 * kValue);
  throttle.replayed(16 * kValue);
  EXPECT_EQ(flood(kValue), 16) << "the replay drops saved credit";
}

TEST_F(SplitThrottleTest, ALargeValuePassesAndDoesNotShutOutSmallOnes) {
  throttle.replayed(kValue);
  EXPECT_EQ(flood(8 << 20), 1);
  EXPECT_EQ(flood(1 << 10), 4);
  throttle.caught_up(2 * kValue);
  EXPECT_EQ(flood(kValue), 2);
}

TEST_F(SplitThrottleTest, AWriteInFlightReservesCredit) {
  throttle.caught_up(kValue);
  Operation first(OperationKind::put);
  first.payload = Buffer::allocate(kValue);
  throttle.proposed(&first, 0);
  EXPECT_EQ(flood(kValue), 0);
  throttle.resolved(&first);  // its condition has failed
  EXPECT_EQ(flood(kValue), 1);
}

TEST_F(SplitThrottleTest, WritesBorrowBeforeTheyFailAndKeepAlivesNeverWait) {
  EXPECT_EQ(write(kValue, 49), SplitAdmission::wait);
  EXPECT_EQ(write(kValue, 50), SplitAdmission::proceed);
  throttle.journal_grew(SplitThrottle::kMaxDebt);
  EXPECT_EQ(write(kValue, 50), SplitAdmission::wait);
  EXPECT_EQ(write(kValue, 75), SplitAdmission::refuse);
  EXPECT_EQ(write(kValue, 0, OperationKind::lease), SplitAdmission::proceed);
  EXPECT_EQ(write(kValue, 0, OperationKind::keyspace_lease), SplitAdmission::proceed);
}

TEST_F(SplitThrottleTest, ABatchThatHoldsLocksReservesItsRevisionsAtOnce) {
  Operation reservation(OperationKind::txn);
  reservation.payload = encode_txn({});
  reservation.deadline_ns = 100;
  EXPECT_EQ(throttle.admit(reservation, 0), SplitAdmission::proceed);
}

TEST_F(SplitThrottleTest, AStalledCopySlowsNobodyAndLeavesNoDebt) {
  throttle.journal_grew(SplitThrottle::kMaxDebt);
  EXPECT_EQ(write(kValue, 1000), SplitAdmission::proceed);
  throttle.renew(1000, 2000);
  EXPECT_FALSE(throttle.may_soon_refuse());
}

}  // namespace
}  // namespace grey::kv
