#include "http_api.h"

#include <gtest/gtest.h>

#include <deque>

#include "grey/testkit/fake_kv.h"
#include "grey/testkit/fake_net.h"
#include "testing_requests.h"

namespace grey::http {
namespace {

using testkit::FakeKv;
using testkit::FakeStream;
using testkit::FakeTransport;

struct Told final : Completion {
  void complete(Status) noexcept override { done = true; }
  bool done = false;
};

class HttpApiTest : public testing::Test {
 protected:
  HttpApiTest() {
    host_.interfaces[KvService::kInterfaceId] = static_cast<KvService*>(&kv_);
    host_.interfaces[Transport::kInterfaceId] = static_cast<Transport*>(&transport_);
    host_.settings["network.api_addr"] = "127.0.0.1:8080";
    host_.settings["max_connections"] = "2";
    ErrorText error = empty_error_text();
    api_ = Ref<HttpApi>::adopt(new HttpApi(&host_));
    EXPECT_TRUE(api_->start(&error).ok());
    kv_.hold = true;
    transport_.acceptor->on_accept(&stream_);
  }
  bool until(const std::function<bool()>& done) { return host_.fake_loop().run_until(done); }
  void stop() {
    api_->stop(&stopped_);
    EXPECT_TRUE(until([&] { return stopped_.done; }));
  }

  testkit::FakeHost host_;
  FakeKv kv_;
  FakeTransport transport_;
  FakeStream stream_{host_.loop(0)};
  Told stopped_;
  Ref<HttpApi> api_;
};

// The answer has made the session due to run in the very turn in which stop() cuts it.
TEST_F(HttpApiTest, StopsWhileASessionIsDueToRun) {
  stream_.receive(pipelined_gets(1));
  ASSERT_TRUE(until([&] { return kv_.held.size() == 1; }));
  post(host_.loop(0), kv_.held.front());
  stop();
  EXPECT_EQ(stream_.sent, "");
}

TEST_F(HttpApiTest, InACrowdConnectionsThatNeverAskedMakeRoomAndOthersDoNot) {
  void* extension = transport_.acceptor->extension(CrowdAcceptor::kInterfaceId);
  ASSERT_TRUE(extension);
  FakeStream idle(host_.loop(0));
  transport_.acceptor->on_accept(&idle);
  stream_.receive(pipelined_gets(1));
  ASSERT_TRUE(until([&] { return kv_.held.size() == 1; }));
  kv_.held.front()();
  ASSERT_TRUE(until([&] { return stream_.answers() == 1; }));
  EXPECT_TRUE(until([&] {
    static_cast<CrowdAcceptor*>(extension)->make_room(host_.loop(0));
    return idle.aborted;  // once it has been idle for a moment
  }));
  EXPECT_FALSE(stream_.aborted);
  stop();
}

TEST_F(HttpApiTest, OneConnectionTooManyIsToldSo) {
  FakeStream second(host_.loop(0)), third(host_.loop(0));
  transport_.acceptor->on_accept(&second);
  transport_.acceptor->on_accept(&third);
  third.receive(pipelined_gets(1));
  EXPECT_TRUE(third.closed);
  EXPECT_TRUE(third.sent.starts_with("HTTP/1.1 429")) << third.sent;
  EXPECT_EQ(stream_.sent + second.sent, "");
  stop();
}

// Both regular connections have a request in flight.
class HttpReserveTest : public HttpApiTest {
 protected:
  HttpReserveTest() {
    stream_.receive(pipelined_gets(1));
    connect(pipelined_gets(1));
    EXPECT_TRUE(until([&] { return kv_.held.size() == 2; }));
  }
  ~HttpReserveTest() override {
    stop();
    for (const auto& respond : kv_.held) respond();
  }
  FakeStream& connect(const std::string& bytes = "") {
    FakeStream& stream = streams_.emplace_back(host_.loop(0));
    transport_.acceptor->on_accept(&stream);
    if (!bytes.empty()) stream.receive(bytes);
    return stream;
  }
  static bool is_refused(const FakeStream& stream) {
    return stream.closed && stream.sent.starts_with("HTTP/1.1 429");
  }
  void expect_healthy() {
    FakeStream& probe = connect("GET /healthz HTTP/1.1\r\n\r\nGET /healthz HTTP/1.1\r\n\r\n");
    EXPECT_TRUE(until([&] { return probe.closed; }));
    EXPECT_EQ(probe.answers(), 1U) << probe.sent;
  }

  std::deque<FakeStream> streams_;
};

TEST_F(HttpReserveTest, AnAnsweredRequestFreesItsSlot) {
  for (size_t i = 0; i <= ConnectionReserve::kMaxRunning; ++i) expect_healthy();
}

TEST_F(HttpReserveTest, RefusesADataRequestBeforeItsBody) {
  EXPECT_TRUE(is_refused(
      connect("PUT /v1/kv/a HTTP/1.1\r\nContent-Length: 1000000\r\nExpect: 100-continue\r\n\r\n")));
}

TEST_F(HttpReserveTest, ANewConnectionDisplacesTheOldestSilentOne) {
  const FakeStream& oldest = connect();
  const FakeStream& next = connect();
  for (size_t i = 2; i < ConnectionReserve::kMaxReading; ++i) connect();
  EXPECT_FALSE(oldest.closed);
  expect_healthy();
  EXPECT_TRUE(is_refused(oldest));
  EXPECT_FALSE(next.closed);
}

TEST_F(HttpReserveTest, RequestsInFlightAreLimitedPerClass) {
  const std::string status = "GET /v1/cluster/status HTTP/1.1\r\n\r\n";
  for (size_t i = 0; i < ConnectionReserve::kMaxRunning; ++i) {
    EXPECT_FALSE(is_refused(connect(status)));
  }
  EXPECT_TRUE(is_refused(connect(status)));
  expect_healthy();
}

// The service is stopped next: whoever asks it for more then asks something that is gone.
TEST_F(HttpApiTest, ABatchThatOutlivesItsConnectionAsksForNothingMore) {
  const std::string body = R"({"ops":[{"put":{"key":"a","value":"1"}},{"delete":{"key":"a"}}]})";
  stream_.receive("POST /v1/batch HTTP/1.1\r\nHost: x\r\nContent-Length: " +
                  std::to_string(body.size()) + "\r\n\r\n" + body);
  ASSERT_TRUE(until([&] { return kv_.held.size() == 1; }));
  stop();
  kv_.held.front()();
  EXPECT_EQ(kv_.requests.size(), 1u);
}

}  // namespace
}  // namespace grey::http
