#include "txn_exchange.h"

#include <gtest/gtest.h>

#include "grey/common/memory_budget.h"
#include "grey/glue/plugin.h"
#include "grey/testkit/fake_kv.h"
#include "routes.h"

namespace grey::http {
namespace {

// Serves grey.kv_txn/2 with the requests and results of a FakeTxns.
class FakeTransactions final : public testkit::Service<KvTransactions>, private KvTxnDone {
 public:
  explicit FakeTransactions(testkit::FakeTxns* txns) : txns_(txns) {}
  void submit(Loop* loop, const KvTxnRequest* request, const KvTxnOptions* given,
              KvTransactionDone* done) noexcept override {
    options = *given;
    done_ = done;
    for (uint32_t i = 0; i < request->then_count; ++i) {
      flags_and_ttls.emplace_back(request->then_operations[i].flags,
                                  request->then_operations[i].ttl_ms);
    }
    txns_->submit(loop, request, this);
  }

  KvTxnOptions options = {};
  std::vector<std::pair<uint32_t, uint64_t>> flags_and_ttls;
  KvTxnResponse response = {};  // the test sets the fields that FakeTxns lacks

 private:
  void done(KvCode code, const char* message, uint32_t held, const KvTxnResult* results,
            uint32_t count) noexcept override {
    response.code = code;
    response.message = message;
    response.held = held;
    response.results = results;
    response.result_count = count;
    done_->done(&response);
  }

  testkit::FakeTxns* txns_;
  KvTransactionDone* done_ = nullptr;
};

class Txn : public testing::Test, protected ExchangeOwner {
 protected:
  Txn() { context_.txns = &service_; }
  void answered(Exchange&) override {}
  void holds(uint64_t) override {}
  bool has_room(uint64_t) override { return true; }
  uint64_t begins_until_ns() override { return UINT64_MAX; }

  Response ask(std::string_view body, Request request = {}) {
    request.method = Method::post;
    request.target = "/v1/txn";
    request.body = Buffer::copy_of(body);
    const std::shared_ptr<Exchange> txn = route(&context_, host_.loop(0), std::move(request));
    txn->begin(this);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return txn->done(); }));
    return txn->response();
  }

  testkit::FakeHost host_;
  testkit::FakeTxns txns_;
  FakeTransactions service_{&txns_};
  ApiContext context_;
};

TEST_F(Txn, ComparesAndOperationsReachTheService) {
  txns_.results = {{KvCode::ok, 0, 12, 0, {}},
                   {KvCode::ok, 0, 7, 0, view_of("\xff")},
                   {KvCode::not_found, 0, 0, 0, {}},
                   {KvCode::too_large, 0, 0, 0, {}}};
  const Response response = ask(
      R"({"if":[{"key":"a","revision":"5"},{"key":"b","exists":true},{"key":"c","exists":false},)"
      R"({"key_base64":"/w==","value":"v"}],)"
      R"("then":[{"put":{"key":"a","value":"1"}},{"get":{"key":"b"}},{"delete":{"key":"c"}},)"
      R"({"get":{"key":"d"}}],"else":[{"get":{"key":"a"}}]})");
  EXPECT_EQ(txns_.asked,
            "if 1 a 5 \nif 2 b 0 \nif 3 c 0 \nif 4 \xff 0 v\n"
            "then 1 a 1\nthen 0 b \nthen 2 c \nthen 0 d \nelse 0 a \n");
  EXPECT_EQ(response.status, 200);
  EXPECT_TRUE(response.text.starts_with(
      R"({"succeeded":true,"results":[{"revision":"12"},{"value_base64":"/w==","revision":"7"},)"
      R"({"error":{"code":"not_found")"))
      << response.text;
  EXPECT_NE(response.text.find("too_large"), std::string::npos) << response.text;
}

TEST_F(Txn, ManyOperationsNeedMemoryAndFewDoNot) {
  MemoryBudget budget(host_.loop(0), 64 << 10);
  context_.memory = budget.open_account();
  MemoryHold other_client;
  other_client.open(budget.open_account().get());
  ASSERT_TRUE(other_client.try_resize(2 << 20));
  const auto gets = [](int count) {
    std::string body = R"({"then":[)";
    while (count-- > 0) body.append(R"({"get":{"key":"a"}})").append(count == 0 ? "]}" : ",");
    return body;
  };
  EXPECT_EQ(ask(gets(100)).status, 429);
  EXPECT_EQ(txns_.asked, "");
  EXPECT_EQ(ask(gets(10)).status, 200);
  other_client.close();
  EXPECT_EQ(ask(gets(100)).status, 200);
  context_.memory = {};
}

TEST_F(Txn, TheOtherBranchIsAnsweredWithItsOwnOperations) {
  txns_.held = false;
  txns_.results = {{KvCode::ok, 0, 7, 0, view_of("mine")}};
  EXPECT_EQ(ask(R"({"then":[{"put":{"key":"a","value":"1"}}],"else":[{"get":{"key":"a"}}]})").text,
            "{\"succeeded\":false,\"results\":[{\"value\":\"mine\",\"revision\":\"7\"}],"
            "\"failed_operations\":0}\n");
  txns_.code = KvCode::not_implemented;
  EXPECT_EQ(ask(R"({"then":[{"get":{"key":"a"}}]})").status, 501);
}

TEST_F(Txn, WhatDependsOnTheValueIsDoneByTheService) {
  txns_.results = {{KvCode::ok, 0, 12, 5000, view_of("-3")},
                   {KvCode::bad_request, 0, 3, 0, {}},
                   {KvCode::ok, 0, 13, 0, view_of("9")},
                   {KvCode::ok, 0, 7, 1000, {}},
                   {KvCode::not_found, 0, 0, 0, {}}};
  const Response response =
      ask(R"({"then":[{"add":{"key":"a","by":-4,"ttl":"5s"}},{"add":{"key":"b","by":1}},)"
          R"({"append":{"key":"c","value":"xyz"}},{"touch":{"key":"d","ttl":"1s"}},)"
          R"({"touch":{"key":"e","ttl":null}}]})");
  const std::string minus_four("\xfc\xff\xff\xff\xff\xff\xff\xff", 8);
  const std::string one("\1\0\0\0\0\0\0\0", 8);
  EXPECT_EQ(txns_.asked, "then 3 a " + minus_four + "\nthen 3 b " + one +
                             "\nthen 4 c xyz\nthen 5 d \nthen 5 e \n");
  EXPECT_TRUE(response.text.starts_with(
      R"({"succeeded":true,"results":[{"value":"-3","revision":"12","ttl":"5000ms"},)"
      R"({"error":{"code":"bad_request","message":"the key's value is not a 64-bit integer)"))
      << response.text;
  EXPECT_NE(response.text.find(R"({"size":9,"revision":"13"},{"revision":"7","ttl":"1000ms"})"),
            std::string::npos)
      << response.text;
}

TEST_F(Txn, APutKeepsTheTtlOnlyOnRequest) {
  ask(R"({"then":[{"put":{"key":"a","value":"","keep_ttl":true}},)"
      R"({"put":{"key":"b","keep_ttl":true,"value":"","ttl":"5s"}},)"
      R"({"put":{"key":"c","value":"","keep_ttl":false}},{"put":{"key":"d","value":""}}]})");
  const std::vector<std::pair<uint32_t, uint64_t>> expected = {
      {kKeepTtl, 0}, {kKeepTtl, 5000}, {0, 0}, {0, 0}};
  EXPECT_EQ(service_.flags_and_ttls, expected);
}

TEST_F(Txn, IntegerComparesCoverTheWholeRange) {
  ask(R"({"if":[{"key":"a","at_least":-9223372036854775808},)"
      R"({"key":"b","at_most":9223372036854775807},{"key":"c","at_most":-1}]})");
  EXPECT_EQ(txns_.asked,
            "if 5 a 9223372036854775808 \nif 6 b 9223372036854775807 \n"
            "if 6 c 18446744073709551615 \n");
}

TEST_F(Txn, FailedOperationsAreCountedButMissingKeysOfGetsAndDeletesAreNot) {
  const KvTxnResult missing = {KvCode::not_found, 0, 0, 0, {}};
  txns_.results = {missing, missing, missing, {KvCode::bad_request, 0, 0, 0, {}}};
  const Response response =
      ask(R"({"on_error":"continue","then":[{"get":{"key":"a"}},{"delete":{"key":"a"}},)"
          R"({"touch":{"key":"a","ttl":null}},{"add":{"key":"b","by":1}}]})");
  EXPECT_EQ(service_.options.abort_on_error, 0u);
  EXPECT_EQ(response.status, 200);
  EXPECT_TRUE(response.text.ends_with("],\"failed_operations\":2}\n")) << response.text;
}

TEST_F(Txn, AValueThatIsNotReturnedDoesNotInviteARetry) {
  context_.max_batch_bytes = 200;
  const std::string large(200, 'v');
  txns_.results = {{KvCode::busy, 0, 0, 0, {}},
                   {KvCode::ok, 0, 7, 0, view_of(large)},
                   {KvCode::ok, 0, 12, 0, {}}};
  const std::string text =
      ask(R"({"then":[{"get":{"key":"a"}},{"get":{"key":"b"}},{"put":{"key":"c","value":""}}]})")
          .text;
  EXPECT_NE(text.find("was applied, but this value is unavailable"), std::string::npos) << text;
  EXPECT_NE(text.find("was applied, but this value does not fit"), std::string::npos) << text;
  EXPECT_EQ(text.find(R"("retryable":true)"), std::string::npos) << text;
  EXPECT_TRUE(text.ends_with("{\"revision\":\"12\"}],\"failed_operations\":2}\n")) << text;
}

TEST_F(Txn, AnAbortNamesTheOperation) {
  txns_.held = false;
  txns_.results = {{KvCode::ok, 0, 12, 0, {}}, {KvCode::bad_request, 0, 0, 0, {}}};
  service_.response.aborted = 1;
  service_.response.failed_operation = 1;
  const Response response = ask(
      R"({"on_error":"abort","else":[{"put":{"key":"a","value":""}},{"add":{"key":"b","by":1}}]})");
  EXPECT_EQ(service_.options.abort_on_error, 1u);
  EXPECT_EQ(response.status, 409);
  EXPECT_EQ(response.text,
            R"({"error":{"code":"txn_aborted","message":"transaction aborted: else[1], add on key )"
            R"(\"b\": the key's value is not a 64-bit integer; nothing was written",)"
            R"("retryable":false,"branch":"else","operation":1}})"
            "\n");
}

TEST_F(Txn, ARepeatHasTheFirstOutcomeWithoutResults) {
  constexpr char kBody[] = R"({"then":[{"add":{"key":"a","by":1}}]})";
  Request request;
  request.serial = "7";
  EXPECT_EQ(ask(kBody, request).status, 400) << "the client id is missing";
  request.client_id = std::string(32, 'a');
  service_.response.repeated = 1;
  EXPECT_EQ(ask(kBody, request).text, "{\"succeeded\":true,\"repeated\":true}\n");
  EXPECT_EQ(service_.options.has_session, 1u);
  EXPECT_EQ(service_.options.serial, 7u);
  EXPECT_EQ(service_.options.session_id[15], 0xaa);
  service_.response.aborted = 1;
  const Response aborted = ask(kBody, request);
  EXPECT_EQ(aborted.status, 409);
  EXPECT_TRUE(aborted.text.ends_with("\"branch\":\"then\",\"repeated\":true}}\n")) << aborted.text;
}

TEST_F(Txn, AWrongDocumentIsRefusedWithTheReason) {
  const std::pair<const char*, const char*> cases[] = {
      {"[]", "the body must be"},
      {R"({"iff":[]})", "unknown field \\\"iff\\\""},
      {R"({"if":{}})", "if must be a list"},
      {R"({"if":[{"key":"a"}]})", "if[0]: a condition must be"},
      {R"({"if":[{"key":"a","exists":"yes"}]})", "exists must be true or false"},
      {R"({"if":[{"key":"a","revision":-5}]})", "revision must be a decimal string"},
      {R"({"if":[{"key":"a","value":5}]})", "value must be a string"},
      {R"({"if":[{"key":"a","ttl":"5s"}]})", "a condition requires one of"},
      {R"({"if":[{"key":"","exists":true}]})", "key is empty"},
      {R"({"if":[{"kay":"","exists":true}]})", "key is missing"},
      {R"({"if":[{"key":"a","at_least":"1"}]})", "at_least must be a 64-bit integer"},
      {R"({"if":[{"key":"a","at_least":1.5}]})", "at_least must be a 64-bit integer"},
      {R"({"if":[{"key":"a","at_most":9223372036854775808}]})", "at_most must be a 64-bit"},
      {R"({"if":[{"key":"a","at_most":-9223372036854775809}]})", "at_most must be a 64-bit"},
      {R"({"if":[{"key":"a","at_least":1,"at_most":2}]})", "with a key and exactly one of"},
      {R"({"on_error":"rollback"})", "on_error must be"},
      {R"({"on_error":true})", "on_error must be"},
      {R"({"then":[{"put":{"key":"a"}}]})", "then[0]: value is missing"},
      {R"({"else":[{"delete":{"key":"a","if_match":"3"}}]})", "conditions must be in"},
      {R"({"then":[{"get":{"key":"a"}}],"then":[]})", "twice"},
      {R"({"then":[{"add":{"key":"a"}}]})", "then[0]: by is missing"},
      {R"({"then":[{"add":{"key":"a","by":0.5}}]})", "by must be a 64-bit integer"},
      {R"({"then":[{"touch":{"key":"a"}}]})", "ttl is missing"},
      {R"({"then":[{"append":{"key":"a","value":"b","by":1}}]})", "unknown field \\\"by\\\""},
      {R"({"then":[{"put":{"key":"a","value":"","keep_ttl":1}}]})", "keep_ttl must be true or"},
      {R"({"else":[{"put":{"key":"a","value":"","keep_ttl":true,"lease":""}}]})",
       "else[0]: keep_ttl cannot be combined with lease"},
      {R"({"then":[{"delete":{"key":"a","keep_ttl":true}}]})", "unknown field \\\"keep_ttl"},
      {R"({"then":[{"ad":{"key":"a"}}]})", "unknown operation"},
  };
  for (const auto& [body, reason] : cases) {
    const Response response = ask(body);
    EXPECT_EQ(response.status, 400) << body;
    EXPECT_NE(response.text.find(reason), std::string::npos) << response.text;
  }
  std::string many = R"({"if":[)";
  for (size_t i = 0; i <= kMaxTxnParts; ++i) many += R"({"key":"a","exists":true},)";
  many.back() = ']';
  EXPECT_EQ(ask(many + "}").status, 413);
  EXPECT_EQ(txns_.asked, "");
}

}  // namespace
}  // namespace grey::http
