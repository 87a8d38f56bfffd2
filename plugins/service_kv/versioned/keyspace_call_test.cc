// Versioned keyspaces as the SDK interface of whole nodes shows them.
#include <malloc.h>

#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

using KeyspaceTest = KeyspaceFixture;
using ops::Verb;

TEST_F(KeyspaceTest, ATransactionRunsOneBranchInOneRevisionAndReadsItsWrites) {
  start();
  const int64_t first = must(ops::put("a", "1"));
  const ops::List txn =
      ops::txn({ops::version_is("a", 1), ops::version_is("missing", 0)},
               {ops::put("a", "2"), ops::put("b", "3"), ops::range("a", "c")}, {ops::range("a")});
  ASSERT_EQ(run(txn), KvCode::ok);
  EXPECT_EQ(last.results.front().more, 1U);
  EXPECT_EQ(last.items, (Lines{"a=2", "b=3"}));
  EXPECT_EQ(last.status.revision, first + 1);
  ASSERT_EQ(run(txn), KvCode::ok);
  EXPECT_EQ(last.results.front().more, 0U);
  EXPECT_EQ(last.items, Lines{"a=2"});
  EXPECT_EQ(must(ops::erase("missing")), first + 1);
}

TEST_F(KeyspaceTest, NestedComparesSeeTheStateBeforeTheRequest) {
  start();
  ops::List then =
      ops::txn({ops::version_is("a", 0)}, {ops::put("b", "before")}, {ops::put("b", "after")});
  then.insert(then.begin(), ops::put("a", "1"));
  ASSERT_EQ(run(ops::txn({}, then)), KvCode::ok);
  EXPECT_EQ(all_items(), (Lines{"a=1", "b=before"}));
}

TEST_F(KeyspaceTest, ARefusedTransactionWritesNothing) {
  start();
  const int64_t revision = must(ops::put("a", "1"));
  EXPECT_EQ(run(ops::txn({}, {ops::erase("a"), ops::put("b", "", 7)})), kNoKeyspaceLease);
  EXPECT_EQ(run(ops::txn({}, {ops::erase("a"), ops::with(kKvKeepValue, ops::put("b", ""))})),
            KvCode::not_found);
  EXPECT_EQ(all_items(), Lines{"a=1"});
  EXPECT_EQ(last.status.revision, revision);
}

TEST_F(KeyspaceTest, ARangeIsLimitedOrderedAndCounted) {
  start();
  for (const char* key : {"b", "d", "a", "c"}) must(ops::put(key, "v"));
  KvVersionedOperation range = ops::range("a", "d");
  range.limit = 2;
  must(range);
  EXPECT_EQ(last.items, (Lines{"a=v", "b=v"}));
  EXPECT_EQ(last.results.at(0).count, 3U);
  EXPECT_EQ(last.results.at(0).more, 1U);
  must(ops::with(kKvDescending | kKvKeysOnly, range));
  EXPECT_EQ(last.items, (Lines{"c=", "b="}));
  range.field = KvVersionedField::create_revision;
  must(range);
  EXPECT_EQ(last.items, (Lines{"b=v", "a=v"}));
}

TEST_F(KeyspaceTest, OldRevisionsAreReadableUntilTheyAreCompacted) {
  start();
  must(ops::put("a", "1"));
  const int64_t both = must(ops::put("b", "1"));
  must(ops::put("a", "2"));
  const int64_t newest = must(ops::erase("b"));
  EXPECT_EQ(all_items(both), (Lines{"a=1", "b=1"}));
  EXPECT_EQ(run(ops::range("a", "", newest + 1)), kFutureRevision);
  EXPECT_EQ(run(ops::verb(Verb::compact, newest + 1)), kFutureRevision);
  must(ops::verb(Verb::compact, both + 1));
  EXPECT_EQ(run(ops::range("a", "", both)), kRevisionCompacted);
  EXPECT_EQ(run(ops::verb(Verb::compact, both)), kRevisionCompacted);
  EXPECT_EQ(all_items(both + 1), (Lines{"a=2", "b=1"}));
  EXPECT_EQ(all_items(), Lines{"a=2"});
}

TEST_F(KeyspaceTest, AWriteOverItsFirstAllowanceIsRepeatedAndAppliedOnce) {
  start();
  const std::string value(2 * kFirstAllowanceBytes, 'v');
  const int64_t revision = must(ops::put("a", value));
  const size_t entries = decree.groups[1].committed.size();
  EXPECT_EQ(must(ops::with(kKvWithItems, ops::put("a", "small"))), revision + 1);
  EXPECT_TRUE(last.items == Lines{"a=" + value});
  EXPECT_EQ(decree.groups[1].committed.size(), entries + 2);
}

// Does not wait for the response.
void submit_put(KeyspaceFixture* test, const std::string& value, KeyspaceResponse* response) {
  const KvVersionedOperation put = ops::put("a", value);
  const KvVersionedRequest request{
      sizeof(request), 0, view_of(test->keyspace), &put, 1, KvConsistency::linearizable, 0};
  query_interface<KvVersioned>(test->caller.get())
      ->submit(test->entry().loop(), &request, response);
}

// Always 0 under a sanitizer.
size_t heap_bytes() {
#if __GLIBC_PREREQ(2, 33)
  const struct mallinfo2 info = mallinfo2();
#else  // the release build's glibc
  const struct mallinfo info = mallinfo();
#endif
  return static_cast<size_t>(info.uordblks) + static_cast<size_t>(info.hblkhd);
}

TEST_F(KeyspaceTest, AWaitingWriteIsHeldOnce) {
  start();
  must(ops::put("a", "creates the keyspace"));
  const std::string value(1 << 20, 'v');
  KeyspaceResponse response;
  const size_t before = heap_bytes();
  submit_put(this, value, &response);
  EXPECT_LT(heap_bytes(), before + value.size() * 3 / 2);
  ASSERT_TRUE(world.run_until([&response] { return response.code.has_value(); }));
  EXPECT_EQ(response.code, KvCode::ok);
}

TEST_F(KeyspaceTest, ABurstOfLargeCommandsEntersTheLogInTurns) {
  constexpr size_t kClients = 40;
  start();
  must(ops::put("a", "creates the keyspace"));
  const std::string value(1 << 20, 'v');
  const size_t entries = decree.groups[1].committed.size();
  std::vector<Ref<KvCaller>> callers;
  std::vector<KeyspaceResponse> responses(kClients);
  for (KeyspaceResponse& response : responses) {
    sign_in("");
    callers.push_back(caller);
    submit_put(this, value, &response);
  }
  ASSERT_TRUE(world.run_until([&] { return responses.front().code.has_value(); }));
  EXPECT_LT(decree.groups[1].committed.size() - entries, kClients / 2);
  for (const KeyspaceResponse& response : responses) {
    ASSERT_TRUE(world.run_until([&response] { return response.code.has_value(); }));
    EXPECT_EQ(response.code, KvCode::ok);
  }
}

// A replica of release 0.3.0 would stop at version 2.
TEST_F(KeyspaceTest, BelowLevel5TheLogHasOnlyVersion1) {
  settings["keyspace_history"] = "1024";
  start(kKeyspaceLevel);
  for (int i = 0; i < 3; ++i) must(ops::put("a", std::string(2000, 'v')));
  world.run_for(5000);
  int commands = 0;
  for (const Decree::Entry& each : decree.groups[1].committed) {
    KeyspaceCommand command;
    if (!decode_keyspace_command(each.payload.view(), &command)) continue;
    ++commands;
    EXPECT_FALSE(command.limits);
  }
  EXPECT_GE(commands, 4);
}

TEST_F(KeyspaceTest, ALeaseDeletesItsKeysUnlessItIsKeptAlive) {
  start();
  must(ops::verb(Verb::grant, 5000, 7));
  EXPECT_EQ(run(ops::verb(Verb::grant, 5000, 7)), kLeaseExists);
  for (const char* key : {"a", "b"}) must(ops::put(key, "leased", 7));
  must(ops::put("b", "detached"));
  world.run_for(4000);
  must(ops::verb(Verb::keep_alive, 0, 7));
  world.run_for(4000);
  EXPECT_EQ(all_items(), (Lines{"a=leased", "b=detached"}));
  world.run_for(4000);
  EXPECT_EQ(all_items(), Lines{"b=detached"});
  EXPECT_EQ(run(ops::verb(Verb::keep_alive, 0, 7)), kNoKeyspaceLease);
}

// `tenant` may use the keys under a/ and c/. Lease 7 has many under both.
struct LeaseScopeTest : KeyspaceFixture {
  void SetUp() override {
    const NameSet prefixes{"__keyspace__/{k}/a/", "__keyspace__/{k}/c/"};
    add_identity("tenant", {prefixes, prefixes});
    add_identity("outsider", {{"app/"}, {"app/"}});
  }
  void start_with_lease() {
    start();
    sign_in("tenant");
    must(ops::verb(Verb::grant, 60'000, 7));
    for (int i = 0; i < 40; ++i) must(ops::put((i < 20 ? "a/" : "c/") + std::to_string(i), "", 7));
  }

  const ops::List uses{ops::verb(Verb::keep_alive, 0, 7), ops::put("a/new", "", 7),
                       ops::with(kKvWithItems, ops::verb(Verb::inspect_lease, 0, 7)),
                       ops::verb(Verb::revoke, 0, 7)};
};

TEST_F(LeaseScopeTest, OneForeignKeyForbidsEveryUseOfTheLease) {
  start_with_lease();
  for (const char* foreign : {"a", "a0", "b/1", "d"}) {
    sign_in("root");
    const int64_t revision = must(ops::put(foreign, "", 7));
    sign_in("tenant");
    for (const auto& use : uses) ASSERT_EQ(run(use), kForbidden) << foreign;
    must(ops::verb(Verb::inspect_lease, 0, 7));
    EXPECT_EQ(last.results.at(0).ttl_ms, 60'000U);
    sign_in("root");
    EXPECT_EQ(must(ops::erase(foreign)), revision + 1);
  }
  sign_in("tenant");
  for (const auto& use : uses) EXPECT_EQ(run(use), KvCode::ok);
  EXPECT_EQ(last.status.keys, 0U);
}

TEST_F(LeaseScopeTest, EachLeaseOfATransactionIsChecked) {
  start_with_lease();
  sign_in("root");
  must(ops::verb(Verb::grant, 60'000, 8));
  must(ops::put("b/1", "", 8));
  sign_in("tenant");
  EXPECT_EQ(run(ops::txn({}, {ops::put("a/x", "", 7), ops::put("a/y", "", 8)})), kForbidden);
  must(ops::range("a/x"));
  EXPECT_EQ(last.items, Lines{});
}

TEST_F(LeaseScopeTest, AClientWithoutKeysInTheKeyspaceHasNoLeases) {
  start_with_lease();
  sign_in("outsider");
  for (const auto& use : uses) EXPECT_EQ(run(use), kForbidden);
  EXPECT_EQ(run(ops::verb(Verb::grant, 1000, 8)), kForbidden);
  EXPECT_EQ(run(ops::verb(Verb::list_leases)), kForbidden);
}

TEST_F(LeaseScopeTest, AuditOnlyModeReportsAndProceeds) {
  rules.mode = KvAccessMode::audit_only;
  start_with_lease();
  sign_in("root");
  must(ops::put("b/1", "", 7));
  sign_in("tenant");
  for (const auto& use : uses) EXPECT_EQ(run(use), KvCode::ok);
  EXPECT_EQ(entry().node.host->metrics[R"(grey_access_denied_total{reason="forbidden"})"], 4);
}

}  // namespace
}  // namespace grey::kv
