#define ZLIB_CONST
#include <zlib.h>

#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

class Http2Test : public SessionFixture {
 protected:
  Http2Test() : SessionFixture(8 * kMiB, {.max_request_bytes = 2 * kMiB, .max_streams = 20}) {}

  // "CODE MESSAGE"
  std::string outcome(const Http2Call& call) {
    settle();
    return std::to_string(call.grpc_status) + ' ' + call.grpc_message;
  }
};

TEST_F(Http2Test, AUnaryCallWorksInPiecesOfAnySize) {
  for (const uint64_t piece_bytes : {1U, 7U, 1000U}) {
    auto& client = connect<Http2Client>();
    client.piece_bytes = piece_bytes;
    const Http2Call& call = client.call("KV/Range", kKeyA);
    EXPECT_EQ(outcome(call), "0 ");
    EXPECT_EQ(call.body, grpc_frame("\x0a\x04\x18\x01\x20\x01\x12\x0c\x0a\x01k\x10\x01\x18\x01"
                                    "\x20\x01\x2a\x01v\x20\x01"));
    EXPECT_TRUE(call.is_closed);
  }
}

TEST_F(Http2Test, ATransactionReturnsTheResultsOfItsBranch) {
  Http2Call& call = grpc.call("KV/Txn", R"({"compare":[{"key":"YQ=="}],
      "success":[{"request_txn":{"success":[{"request_put":{"key":"YQ=="}}]}},
                 {"request_delete_range":{"key":"Yg=="}},{"request_range":{"key":"YQ=="}}],
      "failure":[{"request_range":{"key":"YQ=="}}]})");
  settle();
  EXPECT_EQ(call.take_json(),
            Lines{R"({"header":{"revision":"1","raft_term":"1"},"succeeded":true,"responses":[)"
                  R"({"response_txn":{"header":{},"succeeded":true,"responses":[)"
                  R"({"response_put":{"header":{"revision":"1"}}}]}},)"
                  R"({"response_delete_range":{"header":{"revision":"1"}}},)"
                  R"({"response_range":{"header":{"revision":"1"},"kvs":[{"key":"aw==",)"
                  R"("create_revision":"1","mod_revision":"1","version":"1","value":"dg=="}],)"
                  R"("count":"1"}}]})"});
}

TEST_F(Http2Test, HeadersReachTheService) {
  holds_service = true;
  grpc.open("KV/Range", {{"token", "secret"}, {"grpc-timeout", "250m"}}).send(kKeyA).end();
  settle();
  EXPECT_EQ(service.last_token(), "secret");
  EXPECT_EQ(service.requests.at(0).key, "a");
  EXPECT_EQ(service.requests.at(0).timeout_ns, 250'000'000U);
}

TEST_F(Http2Test, EveryKindOfCallEndsAtItsDeadline) {
  const Headers minute = {{"grpc-timeout", "1M"}};
  const Http2Call& watch = created(grpc.open("Watch/Watch", minute).send(create_watch("a")));
  const Http2Call& unsent = grpc.open("KV/Put", minute);
  const Http2Call& json = grpc.open("/v3/kv/put", minute);
  const Http2Call& longest = grpc.open("Lease/LeaseKeepAlive", {{"grpc-timeout", "99999999H"}});
  pass_ms(59'000);
  EXPECT_FALSE(watch.is_complete || unsent.is_complete || json.is_complete);
  pass_ms(2000);
  EXPECT_EQ(outcome(watch), "4 context deadline exceeded");
  EXPECT_EQ(outcome(unsent), "4 context deadline exceeded");
  EXPECT_EQ(json.http_status, 504U);
  EXPECT_FALSE(longest.is_complete);
  EXPECT_TRUE(service.watches.empty());
}

TEST_F(Http2Test, AnUnreadResponseIsDroppedAtItsDeadline) {
  service.range_value.assign(500'000, 'v');
  Http2Call& call = grpc.open("KV/Range", {{"grpc-timeout", "3S"}}).send(kKeyA).end();
  call.stall();
  pass_ms(2500);
  EXPECT_FALSE(call.is_closed);
  pass_ms(3000);
  EXPECT_EQ(call.reset_code, NGHTTP2_CANCEL);
  EXPECT_EQ(used_bytes(), 0U);
}

TEST_F(Http2Test, HeadersThatRefuseACall) {
  holds_service = true;
  const auto put = [this](Headers headers) -> const Http2Call& {
    const Http2Call& call = grpc.open("KV/Put", std::move(headers)).send(kKeyA).end();
    settle();
    return call;
  };
  EXPECT_EQ(put({{"grpc-timeout", "0n"}}).grpc_status, 4);
  for (const char* timeout : {"", "1", "S", "1s", "-1S", "123456789n"}) {
    EXPECT_EQ(put({{"grpc-timeout", timeout}}).grpc_status, 13) << timeout;
  }
  const Http2Call& snappy = put({{"grpc-encoding", "snappy"}});
  EXPECT_EQ(snappy.grpc_status, 12);
  EXPECT_NE(snappy.head.find("grpc-accept-encoding: gzip"), std::string::npos);
  EXPECT_EQ(put({{"content-type", "application/grpc-web"}}).http_status, 415U);
  EXPECT_TRUE(service.requests.empty());
  put({{"content-type", "application/grpc;charset=utf-8"}});
  EXPECT_EQ(service.requests.size(), 1U);
}

TEST_F(Http2Test, AResponseToHeadHasNoBody) {
  const Http2Call& call = grpc.open("/version", {{":method", "HEAD"}}).end();
  settle();
  EXPECT_TRUE(call.is_complete && call.http_status == 200 && call.body.empty());
}

std::string gzipped(std::string_view bytes) {
  z_stream stream{};
  deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY);
  std::string out(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = view_of(bytes).data;
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

TEST_F(Http2Test, CompressedRequestsAreBounded) {
  const auto range = [this](std::string_view message) {
    const std::string frame = grpc_frame(message).replace(0, 1, "\1");
    return outcome(grpc.open("KV/Range", {{"grpc-encoding", "gzip"}}).send_bytes(frame).end());
  };
  const std::string valid = gzipped("\x0a\x01k");
  EXPECT_EQ(range(valid), "0 ");
  EXPECT_EQ(range(gzipped("\x0a") + gzipped("\x01k")), "0 ");
  for (const std::string& invalid :
       {valid.substr(0, valid.size() - 1), valid + "x", std::string()}) {
    EXPECT_EQ(range(invalid), "13 grpc: failed to decompress the received message");
  }
  const std::string large = gzipped(std::string(8 * kMiB, '\0'));
  EXPECT_EQ(range(large), "3 etcdserver: request is too large");
  for (int i = 0; i < 20; ++i) range(large);
  EXPECT_EQ(range(large), "8 etcdserver: too many requests");
  pass_ms(1000);
  EXPECT_EQ(range(valid), "0 ");
}

TEST_F(Http2Test, ASerializableReadSeesAnAcknowledgedWrite) {
  holds_service = true;
  for (const KvConsistency expected : {KvConsistency::stale, KvConsistency::linearizable}) {
    grpc.call("KV/Range", R"({"key":"YQ==","serializable":true})");
    grpc.call("KV/Put", kKeyA);
    settle();
    EXPECT_EQ(service.requests.at(0).consistency, expected);
    service.step();
  }
}

TEST_F(Http2Test, ErrorsOfTheServiceBecomeThoseOfEtcd) {
  holds_service = true;
  const std::pair<KvCode, const char*> cases[] = {
      {KvCode::no_quorum, "14 etcdserver: no leader"},
      {KvCode::unknown_outcome, "14 etcdserver: request timed out"},
      {KvCode::busy, "8 etcdserver: too many requests"},
      {KvCode::no_space, "8 etcdserver: mvcc: database space exceeded"},
      {static_cast<KvCode>(kKvNoLease), "5 etcdserver: requested lease not found"},
      {static_cast<KvCode>(kKvForbidden), "7 etcdserver: permission denied"},
      {static_cast<KvCode>(kKvUnauthenticated), "3 etcdserver: user name is empty"},
  };
  for (const auto& [code, expected] : cases) {
    const Http2Call& call = grpc.call("KV/Put", kKeyA);
    settle();
    service.respond(0, code);
    EXPECT_EQ(outcome(call), expected);
    EXPECT_EQ(call.body, "");
  }
}

TEST_F(Http2Test, ABadRequestEndsOnlyItsCall) {
  holds_service = true;
  const std::pair<std::string, const char*> bodies[] = {
      {"", "13 the call has no request message"},
      {grpc_frame("abc").substr(0, 6), "13 the last message is truncated"},
      {grpc_frame("\x0a"), "13 grpc: failed to unmarshal the received message"},
      {std::string("\1\0\0\0\0", 5),
       "13 the message's compression flag does not match grpc-encoding"},
      {std::string("\0\0\x20\0\1", 5), "3 etcdserver: request is too large"},
  };
  for (const auto& [body, expected] : bodies) {
    EXPECT_EQ(outcome(grpc.open("KV/Put").send_bytes(body).end()), expected);
  }
  EXPECT_EQ(outcome(grpc.call("KV/Other", "{}")),
            "12 unknown method; Grey serves the API of etcd 3.5");
  EXPECT_EQ(outcome(grpc.open("KV/Put", {{"origin", "null"}}).send(kKeyA)),
            "7 requests with an Origin header are refused");
  const Http2Call& large = grpc.open("KV/Put", {{"token", std::string(20'000, 'x')}}).send(kKeyA);
  settle();
  EXPECT_EQ(large.reset_code, NGHTTP2_INTERNAL_ERROR);
  EXPECT_TRUE(service.requests.empty());
  EXPECT_TRUE(grpc.is_connected());
}

TEST_F(Http2Test, AProtocolErrorClosesTheConnection) {
  created(grpc.watch("a"));
  grpc.write(http2_frame(NGHTTP2_DATA, 0, 0, "x"));
  settle();
  EXPECT_EQ(grpc.goaways.size(), 1U);
  EXPECT_FALSE(grpc.is_connected());
}

TEST_F(Http2Test, AStreamThatStaysOpenAfterItsResponseIsReset) {
  const Http2Call& call = grpc.open("KV/Range").send(kKeyA);
  EXPECT_EQ(outcome(call), "0 ");
  EXPECT_FALSE(call.is_closed);
  pass_ms(2100);
  EXPECT_TRUE(call.is_closed);
}

TEST_F(Http2Test, AResponseWaitsForItsWindowAndIsChargedMeanwhile) {
  service.range_value.assign(500'000, 'v');
  Http2Call& call = grpc.call("KV/Range", kKeyA);
  call.stall();
  EXPECT_EQ(outcome(grpc.call("KV/Range", kKeyA)), "0 ");
  EXPECT_EQ(call.body.size(), 65'535U);
  EXPECT_GT(used_bytes(), 500'000U);
  call.resume();
  EXPECT_EQ(outcome(call), "0 ");
  EXPECT_EQ(call.body, grpc.calls.back().body);
}

TEST_F(Http2Test, AResetReleasesTheUnsentResponse) {
  service.range_value.assign(500'000, 'v');
  Http2Call& call = grpc.call("KV/Range", kKeyA);
  call.stall();
  settle();
  call.reset();
  settle();
  EXPECT_EQ(used_bytes(), 0U);
}

TEST_F(Http2Test, ACongestedSocketIsNotRead) {
  service.range_value.assign(2 * kMiB, 'v');
  grpc.set_window(1 << 30);
  grpc.readable_bytes = 0;
  const Http2Call& call = grpc.call("KV/Range", kKeyA);
  settle();
  EXPECT_TRUE(grpc.socket.paused);
  EXPECT_LT(grpc.socket.unsent, 1400 * kKiB);
  grpc.readable_bytes = UINT64_MAX;
  EXPECT_EQ(outcome(call), "0 ");
  EXPECT_FALSE(grpc.socket.paused);
}

TEST_F(Http2Test, CancelledCallsCountUntilTheServiceResponds) {
  holds_service = true;
  for (int i = 0; i < 40; ++i) {
    Http2Call& call = grpc.call("KV/Put", kKeyA);
    settle();
    call.reset();
  }
  EXPECT_EQ(outcome(grpc.call("KV/Put", kKeyA)), "8 etcdserver: too many requests");
  holds_service = false;
  settle();
  EXPECT_EQ(outcome(grpc.call("KV/Put", kKeyA)), "0 ");
}

TEST_F(Http2Test, IdleStreamsAreChargedAndRefusedAtTheLimit) {
  constexpr uint64_t kStreamBytes = 2560;
  occupy(0, 4 * kMiB);
  size_t accepted = 0;
  for (int connection = 0; connection < 150; ++connection) {
    auto& client = connect<Http2Client>();
    for (int i = 0; i < 20; ++i) client.open(i % 2 == 0 ? "Watch/Watch" : "Lease/LeaseKeepAlive");
    settle();
    for (const Http2Call& call : client.calls) accepted += call.is_complete ? 0 : 1;
    if (!client.calls.back().is_complete) continue;
    EXPECT_EQ(outcome(client.calls.back()), "8 etcdserver: too many requests");
    break;
  }
  EXPECT_NEAR(static_cast<double>(accepted * kStreamBytes), 4 * kMiB, 10 * kKiB);
  EXPECT_GE(used_bytes(), 4 * kMiB + accepted * kStreamBytes);
  EXPECT_EQ(outcome(grpc.call("KV/Range", kKeyA)), "0 ");
}

TEST_F(Http2Test, AFloodOfCallsIsRefusedAtHalfOfTheBudget) {
  const auto refused_of = [this](int count) {
    auto& client = connect<Http2Client>();
    for (int i = 0; i < count; ++i) client.open("KV/Put");
    settle();
    return std::ranges::count(client.calls, NGHTTP2_REFUSED_STREAM, &Http2Call::reset_code);
  };
  auto& first = connect<Http2Client>();
  for (int i = 0; i < 20; ++i) first.open("KV/Put");
  for (int connection = 1; connection < 81; ++connection) ASSERT_EQ(refused_of(20), 0);
  EXPECT_EQ(refused_of(20), 2);  // 4 MiB hold 1,638 calls

  EXPECT_EQ(outcome(grpc.call("KV/Range", kKeyA)), "0 ");
  for (Http2Call& call : first.calls) call.reset();
  settle();
  EXPECT_EQ(refused_of(20), 0);
}

TEST_F(Http2Test, ARefusedRequestFreesItsInput) {
  const std::string part(500'000, ' ');
  Http2Call& call = grpc.open("/v3/kv/put").send_bytes(part);
  settle();
  EXPECT_GT(used_bytes(), part.size());
  const uint64_t before = heap_bytes();
  grpc.open("/v3/kv/put").send_bytes(part);
  settle();
  EXPECT_EQ(grpc.calls.back().http_status, 429U);
  EXPECT_LT(heap_bytes(), before + 100 * kKiB);
  call.send(kKeyA).end();
  settle();
  EXPECT_EQ(call.http_status, 200U);
}

TEST_F(Http2Test, DrainEndsStreamsAndFinishesUnaryCalls) {
  const Http2Call& watch = created(grpc.watch("a"));
  holds_service = true;
  const Http2Call& put = grpc.call("KV/Put", kKeyA);
  settle();
  drain();
  EXPECT_EQ(outcome(watch), "14 etcdserver: server stopped");
  EXPECT_EQ(grpc.goaways, (std::vector{INT32_MAX, 3}));
  EXPECT_FALSE(has_drained);
  service.respond();
  EXPECT_EQ(outcome(put), "0 ");
  pass_ms(600);
  EXPECT_TRUE(has_drained);
}

TEST_F(Http2Test, ACallThatCrossesTheFirstGoawayIsServed) {
  settle();
  drain();
  const Http2Call& put = grpc.call("KV/Put", kKeyA);
  const Http2Call& watch = grpc.watch("a");
  post(&loop(), [this] { grpc.deliver(); });
  loop().run_once();
  EXPECT_EQ(outcome(put), "0 ");
  EXPECT_EQ(outcome(watch), "14 etcdserver: server stopped");
}

// Clients repeat the calls that a GOAWAY excludes.
TEST_F(Http2Test, ACallThatTheSecondGoawayExcludesIsNotExecuted) {
  holds_service = true;
  grpc.call("KV/Range", kKeyA);
  settle();
  grpc.readable_bytes = 0;  // so it acknowledges no ping
  drain();
  pass_ms(1000);
  const Http2Call& put = grpc.call("KV/Put", kKeyA);
  settle();
  grpc.readable_bytes = UINT64_MAX;
  settle();
  EXPECT_EQ(put.reset_code, NGHTTP2_REFUSED_STREAM);
  EXPECT_EQ(service.requests.size(), 1U);
}

TEST_F(Http2Test, ARemovedNodeSendsItsClientsAway) {
  const Http2Call& watch = created(grpc.watch("a"));
  service.is_member = false;
  auto& late = connect<Http2Client>();
  settle();
  EXPECT_FALSE(late.is_connected());
  pass_ms(3100);
  EXPECT_EQ(outcome(watch), "14 etcdserver: server stopped");
  EXPECT_FALSE(grpc.is_connected());
}

}  // namespace
}  // namespace grey::etcd
