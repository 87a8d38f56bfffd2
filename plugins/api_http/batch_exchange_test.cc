#include "batch_exchange.h"

#include <gtest/gtest.h>

#include "grey/testkit/fake_kv.h"

namespace grey::http {
namespace {

using testkit::FakeKv;

class Batch : public testing::Test, protected ExchangeOwner {
 protected:
  Batch() { context_.kv = &kv_; }
  void answered(Exchange&) override {}
  void holds(uint64_t) override {}
  bool has_room(uint64_t) override { return true; }
  uint64_t begins_until_ns() override { return begins_until_ns_; }

  std::shared_ptr<BatchExchange> begin(std::string_view body, uint64_t timeout_ms = 5000) {
    auto batch = std::make_shared<BatchExchange>(&context_, host_.loop(0), Buffer::copy_of(body));
    batch->timeout_ms = timeout_ms;
    batch->begin(this);
    return batch;
  }
  Response ask(std::string_view body) {
    const auto batch = begin(body);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return batch->done(); }));
    return batch->response();
  }

  testkit::FakeHost host_;
  FakeKv kv_;
  ApiContext context_;
  uint64_t begins_until_ns_ = UINT64_MAX;
};

size_t count_of(std::string_view word, std::string_view text) {
  size_t count = 0;
  for (size_t at = 0; (at = text.find(word, at)) != text.npos; ++at) ++count;
  return count;
}

constexpr char kThreePuts[] =
    R"({"ops":[{"put":{"key":"a","value":"1"}},{"put":{"key":"a","value":"2"}},)"
    R"({"put":{"key":"a","value":"3"}}]})";

TEST_F(Batch, BatchesRunInOrderAndAnswerEachOperation) {
  const Response response = ask(R"({"ops":[{"put":{"key":"a","value_base64":"/w=="}},)"
                                R"({"get":{"key":"a"}},{"delete":{"key_base64":"/w=="}}]})");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.text,
            "{\"results\":[{\"revision\":\"12\"},{\"value\":\"bytes\",\"revision\":\"12\"},"
            "{\"revision\":\"12\"}]}\n");
  EXPECT_EQ(kv_.keys, (std::vector<std::string>{"a", "a", "\xff"}));
  for (const char* body :
       {"", "[]", "{\"ops\":1}", "{\"ops\":[{}]}", "{\"ops\":[{\"put\":{\"key\":\"a\"}}]}",
        "{\"ops\":[{\"get\":{\"key\":\"\"}}]}", "{\"ops\":[{\"get\":{\"key\":\"a\",\"x\":1}}]}",
        "{\"ops\":[{\"drop\":{\"key\":\"a\"}}]}", "{\"ops\":[],\"atomic\":true}"}) {
    EXPECT_EQ(ask(body).status, 400) << body;
  }
}

// A batch of `count` gets of the same number of keys.
std::string gets(int count) {
  std::string body = "{\"ops\":[";
  for (int i = 0; i < count; ++i) {
    if (i > 0) body += ',';
    body += "{\"get\":{\"key\":\"k" + std::to_string(i) + "\"}}";
  }
  return body + "]}";
}

TEST_F(Batch, ABatchIsBoundedInOperations) {
  EXPECT_EQ(ask(gets(10'000)).status, 200);
  kv_.requests.clear();
  for (const std::string& body :
       {gets(10'001), gets(300'000), "{\"ops\":[" + std::string(200'000, '[')}) {
    const Response response = ask(body);
    EXPECT_EQ(response.status, 413);
    EXPECT_NE(response.text.find("too_large"), std::string::npos) << response.text;
  }
  EXPECT_TRUE(kv_.requests.empty());
  // What looks like structure inside of texts is none, quotes with a backslash do not end one.
  const std::string text = "\\\"" + std::string(100'000, '{') + "\\\\";
  EXPECT_EQ(ask(R"({"ops":[{"put":{"key":"a","value":")" + text + R"("}}]})").status, 200);
  EXPECT_EQ(kv_.values.back(), "\"" + std::string(100'000, '{') + "\\");
}

TEST_F(Batch, ABatchesAnswerIsBoundedInBytes) {
  context_.max_batch_bytes = 64 << 10;
  kv_.value = std::string(10'000, 'v');
  const Response response = ask(gets(100));
  EXPECT_EQ(response.status, 200);
  EXPECT_LE(response.text.size(), (64u << 10) + 100 * 150);
  size_t values = 0, refused = 0;
  for (size_t at = 0; (at = response.text.find("\"value\"", at)) != std::string::npos; ++at)
    ++values;
  for (size_t at = 0; (at = response.text.find("too_large", at)) != std::string::npos; ++at)
    ++refused;
  EXPECT_EQ(values, 6u);
  EXPECT_EQ(refused, 94u);
  EXPECT_EQ(kv_.requests.size(), 100u);
  // Values on their way are bounded too: what is asked for at once must fit.
  EXPECT_LE(kv_.most_under_way, 16u);
}

// Each waits for the one before it, so the time may be over long before the last.
TEST_F(Batch, WhatHasNotBegunInTimeIsNotDone) {
  kv_.hold = true;
  const auto batch = begin(kThreePuts, 500);
  ASSERT_EQ(kv_.requests.size(), 1u);
  const uint64_t over_ns = kv_.requests[0].deadline_ns;
  ASSERT_TRUE(host_.fake_loop().run_until([&] { return host_.loop(0)->now_ns() >= over_ns; }));
  kv_.held.front()();
  EXPECT_EQ(kv_.requests.size(), 1u);
  ASSERT_TRUE(batch->done());
  EXPECT_EQ(count_of("\"revision\"", batch->response().text), 1u);
  EXPECT_EQ(count_of("\"busy\"", batch->response().text), 2u) << batch->response().text;
}

TEST_F(Batch, NothingMoreIsBegunWhenTheNodeStops) {
  kv_.hold = true;
  const auto batch = begin(kThreePuts);
  begins_until_ns_ = 0;
  kv_.held.front()();
  EXPECT_EQ(kv_.requests.size(), 1u);
  ASSERT_TRUE(batch->done());
  EXPECT_EQ(count_of("\"starting\"", batch->response().text), 2u) << batch->response().text;
}

TEST_F(Batch, NothingMoreIsBegunWhenNobodyWaitsForIt) {
  kv_.hold = true;
  const auto batch = begin(kThreePuts);
  batch->abandon();
  kv_.held.front()();
  EXPECT_EQ(kv_.requests.size(), 1u);
  EXPECT_TRUE(batch->done());
}

// A parser keeps one of them: which, the client cannot know.
TEST_F(Batch, AMemberThatIsGivenTwiceIsRefused) {
  for (const char* body :
       {R"({"ops":[{"put":{"key":"a","value":"1","if_match":"3","if_match":"4"}}]})",
        R"({"ops":[{"put":{"key":"a","value":"1","k\u0065y":"b"}}]})",
        R"({"ops":[{"get":{"key":"a"},"get":{"key":"b"}}]})",
        R"({"ops":[{"get":{"key":"a"}}],"ops":[]})"}) {
    const Response response = ask(body);
    EXPECT_EQ(response.status, 400) << body;
    EXPECT_NE(response.text.find("twice"), std::string::npos) << response.text;
  }
  EXPECT_EQ(ask(R"({"ops":[{"put":{"key":"a:b","value":":\":"}}]})").status, 200);
}

}  // namespace
}  // namespace grey::http
