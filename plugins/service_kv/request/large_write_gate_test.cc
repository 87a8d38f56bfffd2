#include "request/large_write_gate.h"

#include <gtest/gtest.h>

#include "shard/txn.h"

namespace grey::kv {
namespace {

struct SwitchedThrottle final : Implements<StorageThrottle> {
  uint32_t admit_large_write(uint64_t /*bytes*/, uint64_t /*now_ns*/) noexcept override {
    return admits;
  }
  uint32_t admits = 1;
};

struct LargeWriteGateTest : ::testing::Test {
  // Proposes as many of 100 writes as it may, applies them, and returns their number.
  uint32_t round(TxnVerb verb, uint64_t value_bytes) {
    const std::string sent(verb == TxnVerb::put ? value_bytes : 0, 'v');
    Operation operation(OperationKind::txn);
    operation.payload = encode_txn({{}, {}, {{verb, view_of("key"), view_of(sent)}}});
    gate.begin_retries();
    uint32_t count = 0;
    while (count < 100 && gate.try_enter(&operation, now_ns)) ++count;
    gate.applied(count * (value_bytes - sent.size()));
    for (uint32_t i = 0; i < count; ++i) gate.resolved(operation, now_ns);
    EXPECT_TRUE(count == 100 || !gate.try_enter(&operation, now_ns)) << "it passed a waiting write";
    return count;
  }

  Ref<SwitchedThrottle> throttle = make_ref<SwitchedThrottle>();
  RewriteBudget budget{[] { return 8 << 20; }};
  LargeWriteGate gate{Ref<StorageThrottle>::share(throttle.get()), &budget};
  uint64_t now_ns = 1;
};

TEST_F(LargeWriteGateTest, SmallRewritesDoubleAndRestartAfterAPause) {
  for (const uint32_t size : {1, 2, 4, 8, 16, 32, 64, 100})
    EXPECT_EQ(round(TxnVerb::touch, 100), size);
  now_ns += 60'000'000'000;
  EXPECT_EQ(round(TxnVerb::touch, 100), 1U);
}

TEST_F(LargeWriteGateTest, ATrickleDoesNotKeepTheWindowOfABurst) {
  for (int i = 0; i < 8; ++i) round(TxnVerb::touch, 100);
  Operation touch(OperationKind::txn);
  touch.payload = encode_txn({{}, {}, {{TxnVerb::touch, view_of("key"), {}}}});
  for (int second = 0; second < 30; ++second) {
    ASSERT_TRUE(gate.try_enter(&touch, now_ns += 1'000'000'000));
    gate.resolved(touch, now_ns);
  }
  EXPECT_EQ(round(TxnVerb::touch, 8 << 20), 2U);
}

TEST_F(LargeWriteGateTest, LargeRewritesGoSingly) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(round(TxnVerb::append, 8 << 20), 1U);
  for (const uint32_t size : {1, 2, 4}) EXPECT_EQ(round(TxnVerb::append, 100), size);
}

TEST_F(LargeWriteGateTest, ShardsTakeTurnsAtLargeRewrites) {
  LargeWriteGate other{{}, &budget};
  Operation touch(OperationKind::txn);
  touch.payload = encode_txn({{}, {}, {{TxnVerb::touch, view_of("key"), {}}}});
  const auto enters = [&](LargeWriteGate* shard) {
    shard->applied(8 << 20);
    shard->begin_retries();
    return shard->try_enter(&touch, now_ns);
  };
  EXPECT_TRUE(enters(&gate));
  EXPECT_FALSE(enters(&other));
  gate.resolved(touch, now_ns);
  EXPECT_FALSE(enters(&gate));
  EXPECT_TRUE(enters(&other));
  now_ns += 2'000'000'000;
  EXPECT_TRUE(enters(&gate)) << "the other shard may have lost its quorum";
}

TEST_F(LargeWriteGateTest, TheEngineThrottlesOnlyLargeWrites) {
  EXPECT_EQ(round(TxnVerb::put, 1 << 20), 100U);
  throttle->admits = 0;
  EXPECT_EQ(round(TxnVerb::put, 1 << 20), 0U);
  for (const uint32_t size : {1, 0}) EXPECT_EQ(round(TxnVerb::touch, 8 << 20), size);
  EXPECT_EQ(round(TxnVerb::put, 100), 100U);
}

}  // namespace
}  // namespace grey::kv
