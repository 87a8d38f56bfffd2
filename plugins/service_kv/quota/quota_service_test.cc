// Storage quotas as the SDK interfaces of whole nodes show them.
#include "grey/kv_superseded.h"
#include "layout/quota_limits.h"
#include "testing/txn_client.h"

namespace grey::kv {
namespace {

struct QuotaServiceTest : ServiceTest {
  void start(uint32_t level = kQuotaLevel) {
    prepare = [level](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = level;
    };
    make(3, 2);
  }
  JsonAnswer act(uint32_t server, const char* name, const std::string& body = "{}") {
    JsonAnswer answer;
    Server& at = *servers[server - 1];
    at.kv->act(at.loop(), name, view_of(body), world.now_ns + 5'000'000'000, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer;
  }
  uint32_t set(const std::string& prefix, uint64_t bytes) {
    const boost::json::object body{{"prefix", prefix}, {"bytes", bytes}};
    return act(2, "quotas/set", boost::json::serialize(body)).status;
  }
  std::string list(uint32_t server) {
    return boost::json::serialize(act(server, "quotas/list").document.at("quotas"));
  }
  void wait_for_reports() { world.run_for(2000); }
  KvCode transact(const std::vector<KvTxnOperation>& then, const KvTxnOptions* options = nullptr) {
    return TxnClient().run(&world, servers[1]->kv.get(), servers[1]->loop(), {}, then, options);
  }
};

TEST_F(QuotaServiceTest, EveryNodeRefusesAddedDataUntilKeysAreDeleted) {
  start();
  put(1, "a/1", "1234567");
  ASSERT_EQ(set("a/", 20), 200U);
  ASSERT_EQ(set("a/b/", 1000), 200U);
  put(1, "a/2", "1234567");
  wait_for_reports();
  for (uint32_t server = 1; server <= 3; ++server) {
    EXPECT_EQ(list(server),
              R"([{"prefix":"a/","limit_bytes":20,"used_bytes":20,"exceeded":true},)"
              R"({"prefix":"a/b/","limit_bytes":1000,"used_bytes":0,"exceeded":false}])");
    const Answer refused = put(server, "a/b/1", "", 1);
    EXPECT_EQ(refused.code, KvCode::no_space);
    EXPECT_NE(refused.message.find("\"a/\" has reached its storage quota"), std::string::npos);
    EXPECT_EQ(put(server, "b", "1").code, KvCode::ok);
  }
  const auto operation = [](KvTxnVerb verb, const char* key) {
    return TxnClient::operation(verb, key);
  };
  EXPECT_EQ(transact({operation(KvTxnVerb::put, "c"), operation(KvTxnVerb::append, "a/1")}),
            KvCode::no_space);
  EXPECT_EQ(get(1, "c").code, KvCode::not_found);
  EXPECT_EQ(transact({operation(KvTxnVerb::put, "c"), operation(KvTxnVerb::erase, "a/1")}),
            KvCode::ok);
  wait_for_reports();
  EXPECT_EQ(put(3, "a/3", "").code, KvCode::ok);
}

TEST_F(QuotaServiceTest, OnlyACallerThatAsksForItGetsTheNewCode) {
  start();
  put(1, "a", "1");
  ASSERT_EQ(set("", 1), 200U);
  wait_for_reports();
  KvCredentials credentials{};
  credentials.struct_size = sizeof(credentials);
  Loop* loop = servers[0]->loop();
  const auto caller = Ref<KvCaller>::adopt(
      query_interface<KvAccess>(servers[0]->kv.get())->sign_in(loop, &credentials));
  const std::vector write{TxnClient::operation(KvTxnVerb::put, "b")};
  EXPECT_EQ(TxnClient().run(&world, caller.get(), loop, {}, write), KvCode::no_space);
  query_interface<KvQuotaCode>(caller.get())->enable();
  EXPECT_EQ(TxnClient().run(&world, caller.get(), loop, {}, write), kQuotaExceeded);
}

TEST_F(QuotaServiceTest, ARetryOfAnAppliedTransactionIsNotRefused) {
  start();
  ASSERT_EQ(set("a/", 1), 200U);
  KvTxnOptions options{};
  options.struct_size = sizeof(options);
  options.has_session = 1;
  options.serial = 1;
  std::vector<KvTxnOperation> writes{TxnClient::operation(KvTxnVerb::get, "read")};
  for (const char* key : {"other", "a/1", "a/2", "a/3"}) {
    writes.push_back(TxnClient::operation(KvTxnVerb::append, key));
  }
  ASSERT_EQ(transact(writes, &options), KvCode::ok);
  wait_for_reports();
  EXPECT_EQ(transact(writes, &options), KvCode::ok);
  options.serial = 2;
  EXPECT_EQ(transact(writes, &options), KvCode::no_space);
  EXPECT_EQ(get(1, "other").value, "value");
  ASSERT_EQ(act(2, "quotas/delete", R"({"prefix":"a/"})").status, 200U);
  EXPECT_EQ(transact(writes, &options), KvCode::ok);
  EXPECT_EQ(get(1, "other").value, "valuevalue");
}

TEST_F(QuotaServiceTest, ReplicasStopCountingAfterTheLastQuotaIsDeleted) {
  start();
  ASSERT_EQ(set("a/", 1000), 200U);
  wait_for_reports();
  ASSERT_EQ(act(1, "quotas/delete", R"({"prefix":"a/"})").status, 200U);
  EXPECT_EQ(list(1), "[]");
  wait_for_reports();
  const int gets = servers[0]->storage.gets;
  EXPECT_EQ(put(1, "a/1", "1").code, KvCode::ok);
  EXPECT_EQ(servers[0]->storage.gets, gets);
}

TEST_F(QuotaServiceTest, ChecksItsArgumentsAndLimits) {
  start();
  for (const char* body :
       {"{", "{}", R"({"prefix":"a"})", R"({"prefix":"a","bytes":0})", R"({"prefix":1,"bytes":1})",
        R"({"prefix":"a","bytes":-1})", R"({"prefix":"a","bytes":1.5})",
        R"({"prefix":"a","bytes":"1"})", R"({"prefix":"a","bytes":1,"keys":1})",
        R"({"prefix_base64":"!","bytes":1})", R"({"prefix":"a","prefix_base64":"","bytes":1})"}) {
    EXPECT_EQ(act(1, "quotas/set", body).status, 400U) << body;
  }
  EXPECT_EQ(set(std::string(kMaxQuotaPrefixBytes + 1, 'p'), 1), 400U);
  EXPECT_EQ(act(1, "quotas/delete", R"({"prefix":"a"})").status, 404U);
  for (size_t i = 0; i < kMaxQuotas; ++i) ASSERT_EQ(set(std::to_string(i), 1), 200U);
  EXPECT_EQ(set("one more", 1), 413U);
  EXPECT_EQ(set("0", 2), 200U);
}

TEST_F(QuotaServiceTest, NeedsItsFeatureLevel) {
  start(kQuotaLevel - 1);
  EXPECT_EQ(set("a/", 1), 501U);
  EXPECT_EQ(list(1), "[]");
}

}  // namespace
}  // namespace grey::kv
