#include "request/large_write_gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>

#include "grey/testkit/fake_host.h"
#include "request/txn_read.h"
#include "shard/versioned/keyspace_command.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLargestValueBytes = 8 << 20;

struct SwitchedThrottle final : Implements<StorageThrottle> {
  uint32_t admit_large_write(uint64_t /*bytes*/, uint64_t /*now_ns*/) noexcept override {
    return admits;
  }
  uint32_t admits = 1;
};

struct LargeWriteGateTest : ::testing::Test {
  LargeWriteGate make_gate() {
    return {Ref<StorageThrottle>::share(throttle.get()), &budget, &calls, [] {}};
  }
  Operation* write(const std::vector<TxnOperation>& operations) {
    Operation& operation = writes.emplace_back(OperationKind::txn);
    operation.payload = encode_txn({{}, {}, operations});
    operation.deadline_ns = UINT64_MAX;
    return &operation;
  }
  Operation* touch(const char* key) { return write({{TxnVerb::touch, view_of(key), {}}}); }
  Operation* put(uint64_t bytes) {
    return write({{TxnVerb::put, view_of("key"), view_of(std::string(bytes, 'v'))}});
  }
  Operation* keyspace_write(uint32_t allowance_bytes) {
    KvVersionedOperation erase{};
    erase.verb = KvVersionedVerb::erase;
    return keyspace_write(erase, allowance_bytes);
  }
  Operation* first_attempt(KvVersionedVerb verb, const char* end = "") {
    KvVersionedOperation request{};
    request.verb = verb;
    request.end = view_of(end);
    return keyspace_write(request, kFirstAllowanceBytes);
  }
  Operation* keyspace_write(const KvVersionedOperation& request, uint32_t allowance_bytes) {
    Operation& operation = writes.emplace_back(OperationKind::keyspace_write);
    operation.payload = with_limits(
        encode_keyspace_command("__keyspace__/{k}", {&request, 1}).view(), {allowance_bytes});
    return &operation;
  }
  // Proposes as many of 600 first attempts as the gate admits, and returns those.
  std::vector<Operation*> flood(KvVersionedVerb verb, const char* end = "") {
    std::vector<Operation*> waiting(600);
    std::ranges::generate(waiting, [&] { return first_attempt(verb, end); });
    return enter(&gate, waiting);
  }
  // Resolves the writes after `took_ms`, and returns their number.
  size_t resolve(const std::vector<Operation*>& entered, KvCode code, uint64_t took_ms) {
    now_ns += took_ms * 1'000'000;
    for (Operation* operation : entered) {
      operation->code = code;
      operation->wanted_allowance = 4 << 20;
      gate.resolved(*operation, now_ns);
    }
    return entered.size();
  }

  void serve_probes() {
    for (; !probes.empty(); probes.pop_front(), ++served_probes) {
      Operation* probe = probes.front();
      TxnReadRequest read;
      ASSERT_TRUE(decode_txn_read(probe->payload.view(), &read));
      for (const TxnOperation& get : read.program.then)
        probe->read().withheld_bytes += sizes[string_of(get.key)];
      probe->code = probe_code;
      probe->sink->operation_done(probe);
    }
  }
  // Retries the writes as a route does, and returns those that have entered.
  std::vector<Operation*> enter(LargeWriteGate* shard, std::vector<Operation*> waiting) {
    std::vector<Operation*> entered;
    do {
      serve_probes();
      shard->begin_retries();
      std::erase_if(waiting, [&](Operation* each) {
        return shard->try_enter(each, now_ns) && entered.emplace_back(each);
      });
    } while (!probes.empty());
    return entered;
  }
  bool enters(LargeWriteGate* shard, Operation* operation) {
    return !enter(shard, {operation}).empty();
  }
  // Proposes as many of 100 touches as it may, resolves them, and returns their number.
  size_t round(const char* key) {
    std::vector<Operation*> waiting(100);
    std::ranges::generate(waiting, [&] { return touch(key); });
    const std::vector<Operation*> entered = enter(&gate, waiting);
    for (const Operation* each : entered) gate.resolved(*each, now_ns);
    return entered.size();
  }
  void widen_window() {
    for (const size_t size : {1, 2, 4, 8, 16, 32, 64, 100}) EXPECT_EQ(round("small"), size);
  }

  testkit::FakeHost host;
  std::map<std::string, uint64_t> sizes{{"small", 100}, {"large", kLargestValueBytes}};
  std::deque<Operation> writes;
  std::deque<Operation*> probes;
  size_t served_probes = 0;
  KvCode probe_code = kResultWithheld;
  InternalCalls calls{host.loop(0), [this](Operation* probe) { probes.push_back(probe); }};
  Ref<SwitchedThrottle> throttle = make_ref<SwitchedThrottle>();
  RewriteBudget budget{[] { return kLargestValueBytes; }};
  LargeWriteGate gate = make_gate();
  uint64_t now_ns = 1;
};

TEST_F(LargeWriteGateTest, SmallRewritesDoubleAndRestartAfterAPause) {
  widen_window();
  now_ns += 60'000'000'000;
  EXPECT_EQ(round("small"), 1U);
}

TEST_F(LargeWriteGateTest, ATrickleDoesNotKeepTheWindowOfABurst) {
  widen_window();
  for (int second = 0; second < 30; ++second) {
    now_ns += 1'000'000'000;
    Operation* operation = touch("small");
    ASSERT_TRUE(enters(&gate, operation));
    gate.resolved(*operation, now_ns);
  }
  EXPECT_EQ(round("small"), 2U);
}

TEST_F(LargeWriteGateTest, LargeRewritesGoSinglyAfterSmallOnes) {
  widen_window();
  EXPECT_EQ(round("large"), 1U);
}

TEST_F(LargeWriteGateTest, AnUnappliedLargeValueNarrowsTheWindow) {
  widen_window();
  ASSERT_TRUE(enters(&gate, put(1 << 20)));
  EXPECT_EQ(round("key"), 1U);
}

TEST_F(LargeWriteGateTest, AWaitingRewriteIsMeasuredAgainAfterALargeWrite) {
  ASSERT_TRUE(budget.try_acquire(this, kLargestValueBytes, now_ns, [] { return true; }));
  sizes["key"] = 64 << 10;
  Operation* waiting = touch("key");
  ASSERT_FALSE(enters(&gate, waiting));
  ASSERT_TRUE(enters(&gate, put(1 << 20)));
  sizes["key"] = 1 << 20;
  budget.release(kLargestValueBytes);
  throttle->admits = 0;
  EXPECT_FALSE(enters(&gate, waiting));
}

TEST_F(LargeWriteGateTest, ShardsTakeTurnsFromTheirFirstLargeRewrite) {
  LargeWriteGate other = make_gate();
  Operation* first = touch("large");
  EXPECT_TRUE(enters(&gate, first));
  EXPECT_FALSE(enters(&other, touch("large")));
  gate.resolved(*first, now_ns);
  EXPECT_FALSE(enters(&gate, touch("large")));
  EXPECT_TRUE(enters(&other, touch("large")));
  now_ns += 2'000'000'000;
  EXPECT_TRUE(enters(&gate, touch("large"))) << "the other shard may have lost its quorum";
}

TEST_F(LargeWriteGateTest, SmallWritesPassThoseThatTheEngineThrottles) {
  throttle->admits = 0;
  const std::vector<Operation*> small{touch("small"), put(100)};
  EXPECT_THAT(enter(&gate, {put(1 << 20), touch("large"), small[0], small[1]}),
              ::testing::UnorderedElementsAreArray(small));
  gate.resolved(*small[0], now_ns);
  throttle->admits = 1;
  EXPECT_EQ(enter(&gate, {put(1 << 20), touch("large")}).size(), 2U);
}

TEST_F(LargeWriteGateTest, AnUnknownSizeCountsAsLarge) {
  probe_code = KvCode::busy;
  throttle->admits = 0;
  Operation* operation = touch("small");
  EXPECT_FALSE(enters(&gate, operation));
  throttle->admits = 1;
  EXPECT_TRUE(enters(&gate, operation));
}

TEST_F(LargeWriteGateTest, OnlyRewritesWithAPlaceAreMeasuredAndEachKeyCountsOnce) {
  sizes["medium"] = 600'000;
  const TxnOperation medium{TxnVerb::append, view_of("medium"), {}};
  throttle->admits = 0;
  EXPECT_EQ(enter(&gate, {write({medium, medium}), touch("small"), touch("small")}).size(), 1U);
  EXPECT_EQ(served_probes, 1U);
}

TEST_F(LargeWriteGateTest, TheWindowOfKeyspaceWritesGrowsUntilOneMeetsLargeValues) {
  const auto round = [&](KvCode code) {
    const std::vector<Operation*> entered = flood(KvVersionedVerb::erase);
    EXPECT_TRUE(gate.try_enter(put(100), now_ns));
    resolve(entered, code, 0);
    EXPECT_FALSE(gate.try_enter(keyspace_write(kFirstAllowanceBytes), now_ns)) << "it overtakes";
    return entered.size();
  };
  for (const size_t window : {16, 32, 64, 128, 256, 512}) EXPECT_EQ(round(KvCode::ok), window);
  EXPECT_EQ(round(kOverAllowance), 512U);
  EXPECT_EQ(round(KvCode::ok), 16U);
  EXPECT_EQ(served_probes, 0U);
}

TEST_F(LargeWriteGateTest, TheWindowOfRangeDeletionsShrinksWhileTheyAreSlow) {
  const auto round = [&](const char* end, uint64_t took_ms) {
    return resolve(flood(KvVersionedVerb::erase, end), KvCode::ok, took_ms);
  };
  for (const size_t window : {16, 32, 64}) EXPECT_EQ(round("z", 100), window);
  EXPECT_EQ(round("z", 2000), 64U);
  EXPECT_EQ(round("z", 8000), 16U);
  for (const size_t window : {16, 32}) EXPECT_EQ(round("", 8000), window) << "single keys";
  for (const size_t window : {4, 8, 16}) EXPECT_EQ(round("z", 100), window);
}

TEST_F(LargeWriteGateTest, OtherWritesPassTheFirstAttemptsOfRevocations) {
  ASSERT_EQ(flood(KvVersionedVerb::revoke).size(), 16U);

  EXPECT_TRUE(gate.try_enter(first_attempt(KvVersionedVerb::put), now_ns));
  EXPECT_TRUE(gate.try_enter(first_attempt(KvVersionedVerb::erase), now_ns));
  KvVersionedOperation repeated{};
  repeated.verb = KvVersionedVerb::revoke;
  EXPECT_TRUE(gate.try_enter(keyspace_write(repeated, 4 * kFirstAllowanceBytes), now_ns));
}

TEST_F(LargeWriteGateTest, RevocationsHaveASmallWindowThatPutsDoNotWiden) {
  const auto round = [&](KvVersionedVerb verb, KvCode code) {
    constexpr uint64_t kSlowDiskMs = 1000;
    return resolve(flood(verb), code, kSlowDiskMs);
  };
  for (const size_t window : {16, 32, 64, 128, 256})
    ASSERT_EQ(round(KvVersionedVerb::put, KvCode::ok), window);

  for (const size_t window : {16, 32, 64, 64})
    EXPECT_EQ(round(KvVersionedVerb::revoke, KvCode::ok), window);
  EXPECT_EQ(round(KvVersionedVerb::revoke, kOverAllowance), 64U);
  EXPECT_EQ(round(KvVersionedVerb::revoke, kOverAllowance), 16U);
  EXPECT_EQ(round(KvVersionedVerb::put, KvCode::ok), 512U);
}

TEST_F(LargeWriteGateTest, LargeAllowancesShareTheBudgetAndSmallOnesPassThem) {
  Operation* first = keyspace_write(kWholeAllowance);
  Operation* second = keyspace_write(kWholeAllowance);
  Operation* small = keyspace_write(kFirstAllowanceBytes);
  ASSERT_EQ(enter(&gate, {first, second, small}), (std::vector{first, small}));
  gate.resolved(*first, now_ns);
  EXPECT_TRUE(enters(&gate, second));
}

}  // namespace
}  // namespace grey::kv
