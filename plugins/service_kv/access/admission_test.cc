// The protections that follow from a request's declaration.
#include "access/keyspace_declaration.h"
#include "testing/keyspace_fixture.h"
#include "testing/watch_client.h"

namespace grey::kv {
namespace {

using ops::Verb;

struct AdmissionTest : KeyspaceFixture {
  void SetUp() override {
    const NameSet own{"app/", "__keyspace__/{k}/app/"};
    add_identity("app", {own, own});
    add_identity("writer", {{}, own});
    add_identity("nobody", {});
    add_identity("slow", {own, own, ClusterRight::none, 4});
    start();
    must(ops::put("app/1", "v"));
    must(ops::put("app/2", "v"));
  }
  KvCode plain(KvOperation operation, std::string_view key) {
    Answer answer;
    const KvRequest request = request_for(operation, key, "");
    query_interface<KvService>(caller.get())->submit(entry().loop(), &request, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer.code;
  }
  double metric(const std::string& series) {
    entry().node.host->metrics_hub()->visit(nullptr);
    return entry().node.host->metrics[series];
  }
  double requests(const std::string& operation, const std::string& code) {
    return metric("grey_kv_requests_total{operation=\"" + operation + "\",code=\"" + code + "\"}");
  }
  // The audit events since the last call.
  Lines audited() {
    Lines events;
    for (const std::string& line : std::exchange(entry().node.logged, {})) {
      if (!line.starts_with("audit {")) continue;
      const boost::json::value event = boost::json::parse(line.substr(line.find('{')));
      std::string& text = events.emplace_back();
      for (const char* field : {"identity", "operation", "object", "outcome"}) {
        text.append(text.empty() ? "" : " | ").append(event.at(field).as_string().c_str());
      }
    }
    return events;
  }
};

TEST_F(AdmissionTest, EveryKeyOfEveryBranchNeedsItsPermission) {
  sign_in("app");
  const KvVersionedOperation own = ops::put("app/1", "changed");
  const std::vector<ops::List> forbidden{{ops::put("other", "")},
                                         {ops::erase("app/", "app1")},
                                         {ops::erase("app/", ops::kNoEnd)},
                                         {ops::verb(Verb::compact, 1)},
                                         ops::txn({ops::version_is("other", 0)}, {own}),
                                         ops::txn({}, {own}, {ops::erase("other")}),
                                         ops::txn({}, {own, ops::range("app", "app0")})};
  for (const ops::List& request : forbidden) EXPECT_EQ(run(request), kForbidden);
  EXPECT_EQ(requests("keyspace write", "forbidden"), 7);
  EXPECT_EQ(audited().size(), 7U);
  must(ops::range("app/", "app0"));
  EXPECT_EQ(last.items, (Lines{"app/1=v", "app/2=v"}));
  sign_in("unknown");
  EXPECT_EQ(run(ops::verb(Verb::status)), kUnauthenticated);
}

TEST_F(AdmissionTest, ADeniedLeaseRequestIsAuditedWithItsOperation) {
  sign_in("nobody");
  EXPECT_EQ(run(ops::verb(Verb::keep_alive, 0, 7)), kForbidden);
  const Lines events = audited();
  ASSERT_EQ(events.size(), 1U);
  EXPECT_TRUE(events.front().starts_with("token:nobody | keyspace lease | ")) << events.front();
}

TEST_F(AdmissionTest, ReplacedValuesNeedReadPermission) {
  sign_in("writer");
  for (const auto& write :
       {ops::put("app/1", ""), ops::erase("app/1"), ops::erase("app/", "app0")}) {
    EXPECT_EQ(run(ops::with(kKvWithItems, write)), kForbidden);
    EXPECT_EQ(run(write), KvCode::ok);
  }
}

TEST_F(AdmissionTest, AllInterfacesShareOneRateExceptKeepAlives) {
  sign_in("slow");
  must(ops::verb(Verb::grant, 60'000, 7));
  must(ops::range("app/1"));
  EXPECT_EQ(plain(KvOperation::put, "app/1"), KvCode::ok);
  KeyspaceWatcher admitted;
  watch(&admitted, "app/1", "");
  EXPECT_TRUE(admitted.is_open);

  KeyspaceWatcher refused;
  watch(&refused, "app/1", "");
  EXPECT_EQ(refused.end, KvCode::busy);
  EXPECT_EQ(run(ops::put("app/1", "")), KvCode::busy);
  EXPECT_EQ(plain(KvOperation::get, "app/1"), KvCode::busy);
  for (const char* operation : {"keyspace watch", "keyspace write", "get"}) {
    EXPECT_EQ(requests(operation, "rate_limited"), 1) << operation;
  }
  must(ops::verb(Verb::keep_alive, 0, 7));
  must(ops::verb(Verb::revoke, 0, 7));
  world.run_for(1000);
  must(ops::put("app/1", ""));
}

TEST_F(AdmissionTest, AQuotaRefusesOnlyWhatAddsData) {
  must(ops::verb(Verb::grant, 60'000, 7));
  ASSERT_EQ(act("quotas/set", R"({"prefix":"__keyspace__/{k}/","bytes":1})").status, 200U);
  world.run_for(3000);
  EXPECT_EQ(run(ops::put("app/3", "")), KvCode::no_space);
  EXPECT_EQ(run(ops::txn({}, {ops::erase("app/1")}, {ops::put("app/3", "")})), KvCode::no_space);
  EXPECT_EQ(run(ops::verb(Verb::grant, 1000, 8)), KvCode::no_space);
  EXPECT_EQ(requests("keyspace write", "quota_exceeded"), 3);
  EXPECT_EQ(plain(KvOperation::put, "app/1"), KvCode::ok);
  must(ops::verb(Verb::keep_alive, 0, 7));
  must(ops::verb(Verb::compact, must(ops::erase("app/1"))));
  EXPECT_EQ(all_items(), Lines{"app/2=v"});
}

TEST_F(AdmissionTest, OnlyBulkDeletesThatHadAnEffectAreAudited) {
  must(ops::put("single", ""));
  must(ops::put("x1", ""));
  audited();
  must(ops::erase("single"));
  must(ops::erase("empty/", "empty0"));
  ASSERT_EQ(run(ops::txn({}, {ops::put("b", "")}, {ops::erase("app/", "app0")})), KvCode::ok);
  EXPECT_EQ(audited(), Lines{});
  ASSERT_EQ(
      run(ops::txn({ops::version_is("b", 1)}, {ops::erase("app/", "app0"), ops::erase("x", "z")})),
      KvCode::ok);
  const int64_t revision = must(ops::verb(Verb::compact, last.status.revision));
  EXPECT_EQ(
      audited(),
      (Lines{"token:root | keyspace delete range | __keyspace__/{k}/app/ | ok: deleted 2 keys",
             "token:root | keyspace delete range | __keyspace__/{k}/x up to __keyspace__/{k}/z | "
             "ok: deleted 1 key",
             "token:root | keyspace compact | __keyspace__/{k}/ before revision " +
                 std::to_string(revision) + " | ok"}));
}

TEST_F(AdmissionTest, ADeleteWithAnUnknownOutcomeIsAudited) {
  audited();
  decree.hold_commits = true;
  EXPECT_EQ(run(ops::erase("app/", "app0")), KvCode::unknown_outcome);
  EXPECT_EQ(audited(),
            Lines{"token:root | keyspace delete range | __keyspace__/{k}/app/ | unknown: "
                  "deleted at least 0 keys"});
  decree.release_commits();
}

TEST_F(AdmissionTest, KeyspaceRequestsAreCountedAndTimed) {
  world.run_for(70'000);
  EXPECT_EQ(metric("grey_request_latency_p99{}"), 0);
  network.slow[{entry().node.address, servers[0]->node.address}] = 300'000'000;
  must(ops::range("app/1"));
  EXPECT_EQ(run(ops::verb(Verb::keep_alive, 0, 7)), kNoKeyspaceLease);
  EXPECT_EQ(requests("keyspace write", "ok"), 2);
  EXPECT_EQ(requests("keyspace read", "ok"), 1);
  EXPECT_EQ(requests("keyspace lease", "condition_failed"), 1);
  EXPECT_GT(metric("grey_request_latency_p99{}"), 0.25);
}

TEST_F(AdmissionTest, AWatchNeedsItsWholeRange) {
  sign_in("app");
  KeyspaceWatcher own;
  KeyspaceWatcher wide;
  watch(&own, "app/", "app0");
  watch(&wide, "app/", "app1");
  EXPECT_TRUE(own.is_open);
  EXPECT_EQ(wide.end, kForbidden);
}

TEST_F(AdmissionTest, WatchKeysAreChargedUntilTheirWatchesAreReleased) {
  const std::string key(900, 'k');
  const double idle = metric("grey_client_memory_bytes{}");
  KeyspaceWatcher versioned;
  WatchClient ordinary;
  watch(&versioned, key, "");
  EXPECT_GE(metric("grey_client_memory_bytes{}"), idle + 2700);
  ordinary.open(caller.get(), entry().loop(), key);
  ASSERT_EQ(ordinary.await_start(&world), KvCode::ok);
  EXPECT_GE(metric("grey_client_memory_bytes{}"), idle + 5400);
  versioned.watch = {};
  ordinary.watch = {};
  world.run_for(100);
  EXPECT_EQ(metric("grey_client_memory_bytes{}"), idle);
}

TEST_F(AdmissionTest, WithoutMemoryOnlyShortWatchKeysFit) {
  MemoryBudget budget(entry().loop(), 4U << 20);
  WatchKeyMemory keys(&budget);
  ASSERT_TRUE(keys.try_acquire(2 << 20));
  EXPECT_FALSE(keys.try_acquire(2000));
  EXPECT_TRUE(keys.try_acquire(1000));
  EXPECT_EQ(budget.used(), (2U << 20) + 1000);
  keys.release(2 << 20);
  EXPECT_TRUE(keys.try_acquire(2000));
}

TEST(KeyspaceDeclarationTest, TheLongestPrefixOfARange) {
  EXPECT_EQ(prefix_of_range("app/", "app0"), "app/");
  EXPECT_EQ(prefix_of_range("app/", "app1"), "app");
  EXPECT_EQ(prefix_of_range("app/a", "app/c"), "app/");
  EXPECT_EQ(prefix_of_range("app", "app/"), "app");
  EXPECT_EQ(prefix_of_range("a\xff", "b"), "a\xff");
  EXPECT_EQ(prefix_of_range("ab", "b"), "a");
}

}  // namespace
}  // namespace grey::kv
