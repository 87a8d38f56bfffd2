#include <algorithm>

#include "grey/testkit/fake_load.h"
#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

constexpr char kOnlyHeader[] = R"({"header":{"revision":"1","raft_term":"1"}})";

class Http1Test : public SessionFixture {
 protected:
  // "STATUS BODY"
  std::string outcome(const Reply& reply) {
    settle();
    return std::to_string(reply.http_status) + ' ' + reply.body;
  }

  Http1Client& client = connect<Http1Client>();
};

TEST_F(Http1Test, PipelinedRequestsAreServedOneByOne) {
  holds_service = true;
  client.piece_bytes = 1;
  const Reply& first = client.post("/v3/kv/put", kKeyA);
  const Reply& second = client.post("/v3/kv/put", kKeyA, "Connection: close\r\n");
  settle();
  ASSERT_EQ(service.requests.size(), 1U);
  service.respond(0, KvCode::no_quorum);
  EXPECT_EQ(outcome(first),
            R"(503 {"error":"etcdserver: no leader","code":14,"message":"etcdserver: no leader"})");
  service.respond();
  EXPECT_EQ(outcome(second), std::string("200 ") + kOnlyHeader);
  EXPECT_FALSE(client.is_connected());
}

class Http1PipelineTest : public SessionFixture {
 protected:
  static constexpr int kRequests = 5;

  Http1PipelineTest() { loop().offer(&load); }

  // The requests need no service, so each response is ready at once.
  Http1Client& deliver_pipeline() {
    auto& client = connect<Http1Client>();
    for (int i = 0; i < kRequests; ++i) {
      client.expect();
      client.write("GET /version HTTP/1.1\r\n\r\n");
    }
    client.deliver();
    return client;
  }
  auto responses_after_iteration(Http1Client* client) {
    loop().run_once();
    client->transfer();
    return std::ranges::count(client->replies, 200U, &Reply::http_status);
  }

  testkit::FakeLoopLoad load;
};

TEST_F(Http1PipelineTest, IsServedAtOnceWhileClientsHaveTime) {
  EXPECT_EQ(responses_after_iteration(&deliver_pipeline()), kRequests);
}

TEST_F(Http1PipelineTest, GetsOneResponsePerIterationWithoutTime) {
  load.has_time = false;
  Http1Client& client = deliver_pipeline();
  for (int served = 1; served <= kRequests; ++served) {
    ASSERT_EQ(responses_after_iteration(&client), served);
  }
}

TEST_F(Http1PipelineTest, EndsWithItsConnection) {
  load.has_time = false;
  Http1Client& client = deliver_pipeline();
  ASSERT_EQ(responses_after_iteration(&client), 1);
  client.disconnect();
  settle();
  EXPECT_EQ(used_bytes(), 0U);
}

TEST_F(Http1Test, StatusCodes) {
  const struct {
    std::string request;
    unsigned status;
    bool stays_open;
  } cases[] = {
      {"GET /version HTTP/1.1\r\n\r\n", 200, true},
      {"GET /health HTTP/1.0\r\n\r\n", 200, false},
      {"GET /v2/keys HTTP/1.1\r\n\r\n", 404, true},
      {"GET /v3/kv/range HTTP/1.1\r\n\r\n", 501, true},
      {Http1Client::request("/v3/kv/put", "{"), 400, true},
      {Http1Client::request("/v3/kv/put", kKeyA, "Origin: null\r\n"), 403, true},
      {"POST /v3/kv/put HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n", 100, true},
      {"POST /v3/lease/leases HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
       "1\r\n{\r\n1\r\n}\r\n0\r\n\r\n",
       200, true},
      {"POST /v3/kv/put HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n", 400, false},
      {"GET /version HTTP/1.1\r\nLong: " + std::string(20'000, 'x'), 431, false},
      {"OPTIONS * HTTP/1.1\r\n\r\n", 200, true},
      {"OPTIONS /health HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", 200, true},
      {"GET http://a:1/%76ersion?b://c HTTP/1.1\r\n\r\n", 200, true},
      {"GET /a://b/version HTTP/1.1\r\n\r\n", 404, true},
      {"GET /version%4 HTTP/1.1\r\n\r\n", 404, true},
      {"\r\n\nGET /version HTTP/1.1\nA: b\n\n", 200, true},
      {Http1Client::request("/health", ""), 405, true},
      {Http1Client::request("/v3/nothing", ""), 404, true},
      {Http1Client::request("/etcdserverpb.KV/Put", ""), 415, true},
      {Http1Client::request("/v3/kv/put", kKeyA, "Grpc-Timeout: x\r\n"), 400, true},
      {Http1Client::request("/v3/kv/put", kKeyA, "Expect: other\r\n"), 417, false},
      {"POST /v3/kv/put HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n", 501, false},
      {"nonsense\r\n\r\n", 400, false},
  };
  for (const auto& each : cases) {
    auto& other = connect<Http1Client>();
    const Reply& reply = other.expect();
    other.write(each.request);
    settle();
    EXPECT_EQ(reply.http_status, each.status) << each.request.substr(0, 60);
    EXPECT_EQ(other.is_connected(), each.stays_open) << each.request.substr(0, 60);
  }
}

TEST_F(Http1Test, AResponseSaysWhetherTheConnectionStaysOpen) {
  const std::pair<const char*, const char*> cases[] = {
      {"GET /version HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", "keep-alive"},
      {"GET /version HTTP/1.1\r\nConnection: close\r\n\r\n", "close"},
      {"POST /other HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n", "close"},
  };
  for (const auto& [request, expected] : cases) {
    auto& other = connect<Http1Client>();
    const Reply& reply = other.expect();
    other.write(request);
    settle();
    EXPECT_TRUE(reply.head.find(std::string("Connection: ") + expected) != reply.head.npos)
        << request;
  }
}

TEST_F(Http1Test, AnEmptyLineAfterARequestDoesNotDelayADrain) {
  client.post("/v3/kv/put", kKeyA);
  client.write("\r\n");
  settle();
  drain();
  settle();
  EXPECT_FALSE(client.is_connected());
}

TEST_F(Http1Test, AChunkedBodyMayArriveByteByByte) {
  client.piece_bytes = 1;
  for (const char* chunks : {"0\r\n\r\n", "2;a=b\r\n{}\r\n0\r\n\r\n", "0\r\nA: b\r\n\r\n"}) {
    client.write("POST /v3/lease/leases HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n");
    client.write(chunks);
    EXPECT_EQ(outcome(client.expect()), std::string("200 ") + kOnlyHeader) << chunks;
  }
}

TEST_F(Http1Test, AHalfClosedClientGetsItsResponseButKeepsNoWatch) {
  const Reply& put = client.post("/v3/kv/put", kKeyA);
  client.half_close();
  EXPECT_EQ(outcome(put), std::string("200 ") + kOnlyHeader);
  EXPECT_FALSE(client.is_connected());
  auto& watcher = connect<Http1Client>();
  created(watcher.watch("a"));
  watcher.half_close();
  EXPECT_TRUE(service.watches.empty());
}

TEST_F(Http1Test, AClientThatSendsFarAheadIsNotRead) {
  holds_service = true;
  for (int i = 0; i < 400; ++i) client.post("/v3/kv/put", kKeyA);
  settle();
  EXPECT_TRUE(client.socket.paused);
  holds_service = false;
  EXPECT_EQ(outcome(client.replies.back()), std::string("200 ") + kOnlyHeader);
  EXPECT_FALSE(client.socket.paused);
}

TEST_F(Http1Test, AnIdleConnectionKeepsNoInputBuffer) {
  const std::string body = kKeyA + std::string(60'000, ' ');
  const uint64_t before = heap_bytes();
  for (int i = 0; i < 20; ++i) connect<Http1Client>().post("/v3/kv/put", body);
  settle();
  EXPECT_LT(heap_bytes(), before + 20 * (16 * kKiB));
}

TEST_F(Http1Test, ASilentConnectionIsClosed) {
  pass_ms(29'000);
  EXPECT_TRUE(client.is_connected());
  pass_ms(3000);
  EXPECT_FALSE(client.is_connected());
}

TEST_F(Http1Test, DrainEndsAWatchAtAnyPointOfItsRequest) {
  const std::string request = Http1Client::request("/v3/watch", create_watch("a"));
  for (size_t sent = 2; sent <= request.size(); ++sent) {
    TestServer server;
    auto& other = server.connect<Http1Client>();
    Reply& reply = other.expect(Message::watch_response);
    other.write(request.substr(0, sent));
    server.settle();
    server.drain();
    server.settle();
    other.write(request.substr(sent));
    server.settle();
    reply.take_protobuf();
    ASSERT_EQ(reply.grpc_status, 14) << sent;
    ASSERT_TRUE(reply.is_complete && server.has_drained) << sent;
  }
}

}  // namespace
}  // namespace grey::etcd
