// Leases and their sweeps, as one shard applies them.
#include "testing/shard_log_fixture.h"

namespace grey::kv {
namespace {

constexpr uint64_t kTtlMs = 5000;
constexpr auto kDone = LeaseOutcome::done;
constexpr auto kMissing = LeaseOutcome::missing;

// The parameter makes every engine lookup return would_block.
struct ShardLeaseTest : ShardLogTest, ::testing::WithParamInterface<bool> {
  ShardLeaseTest() {
    storage.gets_block = GetParam();
    pass(0);
  }

  LeaseOutcome grant(const LeaseId& id, uint64_t limit = 10) {
    return step(LeaseVerb::grant, id, limit, "alice").outcome;
  }
  // Returns the code of the operation.
  KvCode attach(std::string_view key, const LeaseId& id) {
    commit({put_of(key, "leased", id)});
    TxnReply result;
    EXPECT_TRUE(decode_txn_reply(reply.view(), &result));
    return result.outcomes[0].at(0).code;
  }
  size_t timers() { return records(timer_bound(0).substr(0, 2)).size(); }
  // Of leases, attachments, their count, and timers.
  size_t lease_records() {
    return records(lease_key(lease).substr(0, 2)).size() + records(lease_count_key()).size() +
           records(attachment_key(lease, {nullptr, 0}).substr(0, 2)).size() + timers();
  }

  const LeaseId lease = make_lease_id(7, kTtlMs, 1, 1);
  const LeaseId other = make_lease_id(7, kTtlMs, 2, 2);
};

INSTANTIATE_TEST_SUITE_P(Lookups, ShardLeaseTest, ::testing::Bool());

TEST_P(ShardLeaseTest, ALeaseLastsItsWholeTtlAfterTheLastRefresh) {
  ASSERT_EQ(grant(lease), kDone);
  ASSERT_EQ(attach("k", lease), KvCode::ok);
  for (int i = 0; i < 3; ++i) {
    pass(kTtlMs);
    sweep_all();
    EXPECT_EQ(step(LeaseVerb::refresh, lease).remaining_ms, kTtlMs);
    EXPECT_EQ(timers(), 1U);
  }
  pass(2000);
  EXPECT_EQ(step(LeaseVerb::look, lease).remaining_ms, kTtlMs - 2000 + 1);
  EXPECT_EQ(value_of("k"), "leased");
  pass(kTtlMs - 2000 + 1);
  EXPECT_EQ(step(LeaseVerb::refresh, lease).outcome, kMissing) << "also before the sweep";
  EXPECT_EQ(attach("late", lease), KvCode::condition_failed);
  sweep_all();
  EXPECT_EQ(value_of("k"), "(none)");
  EXPECT_EQ(content(1).size(), 1U) << "only the clock is left";
}

TEST_P(ShardLeaseTest, ASweepThatWasScannedBeforeARefreshDeletesNothing) {
  grant(lease);
  attach("k", lease);
  pass(kTtlMs);
  const std::vector<DueKey> due{{machine->time() + 1, "", DueKind::lease, lease}};
  step(LeaseVerb::refresh, lease);
  pass(1);
  ASSERT_EQ(find_due(), due);
  sweep(due);
  sweep(due);
  EXPECT_EQ(sweep_all(), 0);
  EXPECT_EQ(step(LeaseVerb::look, lease).outcome, kDone);
  EXPECT_EQ(timers(), 1U);
}

TEST_P(ShardLeaseTest, OnlyLeasesAtHomeCountAgainstTheLimit) {
  ASSERT_EQ(step(LeaseVerb::join, make_lease_id(9, kTtlMs, 3, 3), kTtlMs).outcome, kDone);
  propose(encode_lease_steps({{LeaseVerb::grant, lease, 1}, {LeaseVerb::grant, other, 1}}));
  std::vector<LeaseResult> results;
  ASSERT_TRUE(decode_lease_results(reply.view(), &results));
  EXPECT_EQ(results.at(0).outcome, kDone);
  EXPECT_EQ(results.at(1).outcome, LeaseOutcome::full);
  EXPECT_EQ(grant(lease), LeaseOutcome::full) << "an id is not granted twice";
  reopen(1, machine->applied());
  EXPECT_EQ(grant(other, 1), LeaseOutcome::full);
  step(LeaseVerb::end, lease);
  sweep_all();
  EXPECT_EQ(grant(other, 1), kDone);
}

TEST_P(ShardLeaseTest, AnotherIdentityChangesNothing) {
  grant(lease);
  pass(1000);
  const AllItems::Content before = content(1);
  for (const LeaseVerb verb : {LeaseVerb::refresh, LeaseVerb::close}) {
    const LeaseResult result = step(verb, lease, 0, "bob");
    EXPECT_EQ(result.outcome, LeaseOutcome::not_owner);
    EXPECT_EQ(result.owner, "alice");
  }
  EXPECT_EQ(content(1), before);
  EXPECT_EQ(step(LeaseVerb::refresh, lease, 0, "alice").outcome, kDone);
}

TEST_P(ShardLeaseTest, AClosedLeaseKeepsItsShardsForARepeatedRevoke) {
  grant(lease);
  attach("k", lease);
  for (const uint32_t group : {4U, 6U, 4U}) step(LeaseVerb::note, lease, group);
  const std::vector<uint32_t> groups{4, 6};
  EXPECT_EQ(step(LeaseVerb::close, lease).groups, groups);
  for (const LeaseVerb verb : {LeaseVerb::refresh, LeaseVerb::look, LeaseVerb::note}) {
    EXPECT_EQ(step(verb, lease, 5).outcome, kMissing);
  }
  EXPECT_EQ(attach("late", lease), KvCode::condition_failed);
  sweep_all();
  EXPECT_EQ(step(LeaseVerb::close, lease).groups, groups);
  EXPECT_EQ(step(LeaseVerb::end, lease).outcome, kDone);
  sweep_all();
  EXPECT_EQ(step(LeaseVerb::end, lease).outcome, kMissing);
  EXPECT_EQ(content(1).size(), 1U);
}

TEST_P(ShardLeaseTest, TheSweepFinishesAnAbandonedRevokeAfterAMinute) {
  const LeaseId daily = make_lease_id(7, 86'400'000, 1, 1);
  grant(daily);
  attach("k", daily);
  step(LeaseVerb::close, daily);
  pass(60'001);
  sweep_all();
  EXPECT_EQ(content(1).size(), 1U);
}

TEST_P(ShardLeaseTest, AReferenceLastsUntilItIsEnded) {
  EXPECT_EQ(attach("k", lease), KvCode::condition_failed);
  EXPECT_EQ(step(LeaseVerb::extend, lease, 1000).outcome, kMissing);
  step(LeaseVerb::enable, lease, step(LeaseVerb::join, lease, 1000).pending);
  ASSERT_EQ(attach("k", lease), KvCode::ok);
  EXPECT_EQ(step(LeaseVerb::refresh, lease).outcome, kMissing) << "this is not its home";
  for (int i = 0; i < 3; ++i) {
    pass(10 * kTtlMs);
    EXPECT_EQ(find_due().at(0).kind, DueKind::lease_reference);
    sweep_all();
  }
  EXPECT_EQ(value_of("k"), "leased");
  step(LeaseVerb::extend, lease, 3000);
  pass(3000);
  EXPECT_TRUE(find_due().empty());
  step(LeaseVerb::end, lease);
  EXPECT_EQ(step(LeaseVerb::join, lease, 1000).outcome, kMissing);
  sweep_all();
  EXPECT_EQ(content(1).size(), 1U);
}

TEST_P(ShardLeaseTest, DelayedStepsDoNotReopenARevokedReference) {
  const uint64_t pending = step(LeaseVerb::join, lease, 1000).pending;
  reopen(1, machine->applied());
  EXPECT_EQ(step(LeaseVerb::join, lease, 1000).pending, pending);
  EXPECT_EQ(step(LeaseVerb::enable, lease, pending).outcome, kDone);
  EXPECT_EQ(step(LeaseVerb::join, lease, 1000).pending, 0U);
  step(LeaseVerb::end, lease);
  sweep_all();
  step(LeaseVerb::join, lease, 1000);
  EXPECT_EQ(step(LeaseVerb::enable, lease, pending).outcome, kMissing);
  EXPECT_EQ(attach("k", lease), KvCode::condition_failed);
  step(LeaseVerb::end, lease);
  sweep_all();
  EXPECT_EQ(content(1).size(), 1U);
}

TEST_P(ShardLeaseTest, AKeyThatWasWrittenAgainIsNotSwept) {
  grant(lease);
  grant(other);
  for (const char* key : {"blind", "moved", "timed", "touched", "kept", "late"}) attach(key, lease);
  write("blind", "new");
  attach("moved", other);
  write("timed", "new", 100 * kTtlMs);
  commit({touch_of("touched", 0)});
  TxnOperation keeping = put_of("kept", "new");
  keeping.flags = kKeepTtl;
  commit({keeping});
  step(LeaseVerb::end, lease);
  const std::vector<DueKey> due = find_due();
  write("late", "new");
  sweep(due);
  for (const char* key : {"blind", "timed", "late"}) EXPECT_EQ(value_of(key), "new") << key;
  for (const char* key : {"moved", "touched"}) EXPECT_EQ(value_of(key), "leased") << key;
  EXPECT_EQ(value_of("kept"), "(none)");
  EXPECT_TRUE(records(attachment_key(lease, {nullptr, 0})).empty());
}

TEST_P(ShardLeaseTest, ALockedKeyIsSweptAfterItsTransaction) {
  grant(lease);
  attach("free", lease);
  attach("locked", lease);
  ASSERT_EQ(lock(1, {get_of("locked")}), KvCode::ok);
  step(LeaseVerb::end, lease);
  EXPECT_EQ(sweep_all(), 1);
  EXPECT_EQ(value_of("free"), "(none)");
  EXPECT_EQ(value_of("locked"), "leased");
  EXPECT_EQ(lock(2, {get_of("locked")}), kKeyLocked) << "it would never be swept";
  EXPECT_EQ(step(LeaseVerb::end, lease).outcome, kDone);
  resolve({1});
  pass(50);
  sweep_all();
  EXPECT_EQ(value_of("locked"), "(none)");
  EXPECT_EQ(lease_records(), 0U);
}

TEST_P(ShardLeaseTest, AKeyWhoseLeaseEndsBetweenPrepareAndResolveExpires) {
  open_area("");
  grant(lease);
  grant(other);
  lock(1, {put_of("late", "1", lease), put_of("lives", "1", other)});
  step(LeaseVerb::end, lease);
  sweep_all();
  reopen(1, machine->applied());
  resolve({1});
  sweep_all();
  EXPECT_EQ(history(""), (Lines{"late=1, lives=1", "expired late"}));
  step(LeaseVerb::end, other);
  sweep_all();
  EXPECT_EQ(history("").back(), "expired lives");
  EXPECT_EQ(lease_records(), 0U);
}

TEST_P(ShardLeaseTest, ManyKeysTakeSeveralSweeps) {
  grant(lease);
  grant(other);
  for (uint32_t i = 0; i < 2 * kMostSwept + 10; ++i) attach("k" + std::to_string(i), lease);
  attach("other", other);
  step(LeaseVerb::end, lease);
  step(LeaseVerb::end, other);
  pass(1);
  sweep(find_due());
  EXPECT_EQ(records("\x01").size(), kMostSwept + 11);
  sweep(find_due());
  EXPECT_EQ(value_of("other"), "(none)") << "a large lease does not delay the others";
  EXPECT_EQ(sweep_all(), 1);
  EXPECT_EQ(content(1).size(), 1U);
}

TEST_P(ShardLeaseTest, ALeaseSurvivesASnapshot) {
  grant(lease);
  attach("k", lease);
  int chunks = 0;
  move_by_snapshot(1 << 20, &chunks);
  EXPECT_EQ(step(LeaseVerb::look, lease).owner, "alice");
  pass(kTtlMs + 1);
  sweep_all();
  EXPECT_EQ(content(2).size(), 1U);
}

}  // namespace
}  // namespace grey::kv
