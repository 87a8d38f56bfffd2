#include "request/lock_queue.h"

#include <gtest/gtest.h>

#include <deque>

#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

struct LockQueueTest : ::testing::Test {
  Operation* operation(Buffer command, OperationKind kind = OperationKind::txn_step) {
    Operation& made = operations.emplace_back(kind);
    made.deadline_ns = 5'000'000'000;
    made.payload = std::move(command);
    return &made;
  }
  Operation* prepare(uint64_t age, TxnVerb verb, bool holds_locks,
                     PartRole role = PartRole::plain) {
    TxnPart part;
    part.role = role;
    part.type = CommandType::prepare;
    part.id = {1, 1, age};
    part.age = age;
    part.holds_locks = holds_locks;
    part.program.then = {{verb, view_of("key")}};
    return operation(encode_txn_part(part));
  }
  Operation* put() {
    Operation* made = operation({}, OperationKind::put);
    made->key = view_of("key");
    return made;
  }
  void hold(uint64_t age, bool exclusive) {
    Lock lock;
    lock.age = age;
    lock.keys = {{"key", exclusive}};
    ASSERT_TRUE(table.add_lock({1, 1, age}, encode_lock(lock)).ok());
  }
  LockAdmission admit(Operation* write, uint64_t now_ns = 1) {
    queue.leave(write);
    return queue.admit(write, table, now_ns);
  }

  std::deque<Operation> operations;
  TxnTable table;
  LockQueue queue{[] { return 6; }};
};

TEST_F(LockQueueTest, OnlyAYoungerTransactionWithOtherLocksIsRefused) {
  hold(5, true);
  EXPECT_EQ(admit(prepare(6, TxnVerb::put, true)), LockAdmission::refuse);
  EXPECT_EQ(admit(prepare(6, TxnVerb::put, false)), LockAdmission::wait);
  EXPECT_EQ(admit(prepare(4, TxnVerb::put, true)), LockAdmission::wait);
  EXPECT_TRUE(queue.is_contended({1, 1, 5}));
}

TEST_F(LockQueueTest, AProposedPrepareLocksAndAProposedResolveUnlocks) {
  Operation* locker = prepare(5, TxnVerb::get, false);
  ASSERT_EQ(admit(locker), LockAdmission::proceed);
  queue.proposed(locker);
  Operation* write = put();
  EXPECT_EQ(admit(write), LockAdmission::wait);
  hold(5, false);
  queue.leave(locker);
  Operation* resolve = operation(encode_txn_list({CommandType::resolve, false, {{{1, 1, 5}}}}));
  ASSERT_EQ(admit(resolve), LockAdmission::proceed);
  queue.proposed(resolve);
  EXPECT_EQ(admit(write), LockAdmission::proceed);
  queue.leave(resolve);
  EXPECT_EQ(admit(write), LockAdmission::wait) << "the resolve was not committed";
}

TEST_F(LockQueueTest, ReadersDoNotStarveAWriteWhichIsRefusedBeforeItsDeadline) {
  hold(5, false);
  EXPECT_EQ(admit(prepare(6, TxnVerb::get, true)), LockAdmission::proceed);
  Operation* write = put();
  ASSERT_EQ(admit(write), LockAdmission::wait);
  EXPECT_EQ(admit(prepare(7, TxnVerb::get, true)), LockAdmission::refuse);
  EXPECT_EQ(admit(prepare(4, TxnVerb::get, true)), LockAdmission::proceed) << "it is older";
  EXPECT_EQ(admit(write, write->deadline_ns - 100'000'000), LockAdmission::refuse);
  EXPECT_EQ(admit(prepare(8, TxnVerb::get, true)), LockAdmission::proceed);
}

TEST_F(LockQueueTest, ACombinableTransactionJoinsNoQueue) {
  hold(5, true);
  EXPECT_EQ(admit(prepare(6, TxnVerb::put, false, PartRole::combinable)), LockAdmission::wait);
  EXPECT_EQ(admit(prepare(7, TxnVerb::put, false, PartRole::combinable)), LockAdmission::refuse);
  EXPECT_EQ(admit(prepare(8, TxnVerb::put, false)), LockAdmission::wait);
}

TEST_F(LockQueueTest, ABatchLetsAnOlderWritePassInsteadOfRestarting) {
  hold(9, true);
  ASSERT_EQ(admit(put()), LockAdmission::wait);
  Operation* batch = prepare(7, TxnVerb::put, true, PartRole::hold);
  EXPECT_EQ(admit(batch), LockAdmission::refuse) << "waiting for a blocked write could deadlock";
  table.erase_lock({1, 1, 9});
  EXPECT_EQ(admit(batch), LockAdmission::wait);
}

}  // namespace
}  // namespace grey::kv
