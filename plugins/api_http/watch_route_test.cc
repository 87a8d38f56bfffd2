#include "testing_clients.h"

namespace grey::http {
namespace {

using WatchRoute = ClientsTest;

TEST_F(WatchRoute, BadParametersOpenNothing) {
  for (const char* query :
       {"", "key=", "key=a&prefix=a", "key=a&key=b", "key=a&since=", "key=a&since=T&initial=true",
        "key=a&initial=1", "key=a&progress=99ms", "key=a&progress=61m", "key=a&progress=5",
        "key=a&timeout=31s", "key=a&limit=1"}) {
    EXPECT_EQ(send(std::string("GET /v1/watch?") + query).status(), 400) << query;
  }
  context_.max_key_bytes = 2;
  EXPECT_EQ(send("GET /v1/watch?prefix=abc").status(), 413);
  EXPECT_EQ(send("GET /v1/watch?key=a", "Host: a\r\nOrigin: http://b\r\n").status(), 403);
  EXPECT_TRUE(watches_.all.empty());
}

TEST_F(WatchRoute, ParametersReachTheService) {
  start_watch("key=a%2Fb&since=S");
  EXPECT_EQ(last_watch().flags, 0U);
  EXPECT_EQ(last_watch().key, "a/b");
  EXPECT_EQ(last_watch().since, "S");
  start_watch("prefix=&initial=true", "Last-Event-ID:\r\n");
  EXPECT_EQ(last_watch().flags, kKvWatchPrefix | kKvWatchInitial);
  for (const char* query : {"prefix=&initial=true", "prefix=&since=S"}) {
    start_watch(query, "Last-Event-ID: L\r\n");
    EXPECT_EQ(last_watch().flags, kKvWatchPrefix);
    EXPECT_EQ(last_watch().since, "L");
  }
}

TEST_F(WatchRoute, AFailureToOpenIsAnOrdinaryResponse) {
  const Client& client = send("GET /v1/watch?key=a&since=S");
  last_watch().watcher->ended(KvCode{kKvCompacted}, "too old");
  turn();
  EXPECT_TRUE(client.has("HTTP/1.1 410 Gone\r\n"));
  EXPECT_EQ(client.body(), R"({"error":{"code":"compacted","message":"too old","retryable":false}})"
                           "\n");
  EXPECT_TRUE(last_watch().released);
}

TEST_F(WatchRoute, AnEventSourceGetsARetryableFailureAsAStream) {
  const auto refused = [this](KvCode code, const std::string& fields) -> const Client& {
    const Client& client = send("GET /v1/watch?key=a", fields);
    last_watch().watcher->ended(code, "no");
    turn();
    return client;
  };
  const std::string accept = "Accept: text/event-stream\r\n";
  const Client& resuming = refused(KvCode::no_quorum, accept + "Last-Event-ID: L\r\n");
  EXPECT_EQ(resuming.status(), 200);
  EXPECT_TRUE(resuming.has("Content-Type: text/event-stream\r\n"));
  EXPECT_TRUE(resuming.has("Cache-Control: no-store\r\n"));
  EXPECT_EQ(resuming.body(),
            R"(data: {"error":{"code":"no_quorum","message":"no","retryable":true}})"
            "\nid: L\n\n");
  EXPECT_TRUE(refused(KvCode::busy, accept).body().ends_with("\"retryable\":true}}\n\n"));
  EXPECT_EQ(refused(KvCode{kKvCompacted}, accept).status(), 410);
  EXPECT_EQ(refused(KvCode::no_quorum, "").status(), 503);
}

TEST_F(WatchRoute, EventsOfOneIterationShareALine) {
  const Client& client = start_watch();
  KvEvent leased = fake_event(KvEventType::put, "\xff", "a\n");
  leased.ttl_ms = 5;
  leased.lease[15] = 1;
  last_watch().offer({leased});
  last_watch().position = "U";
  last_watch().offer({fake_event(KvEventType::expired, "b")});
  KvEventBatch txn = {};
  txn.txn_shards = 2;
  txn.txn_id = view_of("1-9");
  last_watch().position = "V";
  last_watch().offer({fake_event(KvEventType::erase, "c")}, txn);
  last_watch().position = "W";
  last_watch().put("d", "\xff");
  turn();
  EXPECT_EQ(
      client.body(),
      R"({"token":"T","behind_ms":3})"
      "\n"
      R"({"events":[{"type":"put","key_base64":"/w==","value":"a\n","revision":"7","ttl":"5ms",)"
      R"("lease":"00000000000000000000000000000001"},)"
      R"({"type":"expired","key":"b","revision":"7"}],"token":"U"})"
      "\n"
      R"({"events":[{"type":"delete","key":"c","revision":"7"}],)"
      R"("txn":{"id":"1-9","shards":2},"token":"V"})"
      "\n"
      R"({"events":[{"type":"put","key":"d","value_base64":"/w==","revision":"7"}],"token":"W"})"
      "\n");
}

TEST_F(WatchRoute, AListingHasNoIdsUntilItIsComplete) {
  const Client& client = start_watch("prefix=&initial=true", "Accept: text/event-stream\r\n");
  KvEventBatch listing = {};
  listing.listed = 1;
  last_watch().position = "";
  last_watch().offer({fake_event(KvEventType::put, "a", "1")}, listing);
  last_watch().offer({fake_event(KvEventType::erase, "a")});
  last_watch().position = "T";
  last_watch().behind = kAgeUnknown;
  last_watch().watcher->synced();
  turn();
  EXPECT_EQ(client.body(),
            R"(data: {"events":[{"type":"put","key":"a","value":"1","revision":"7"}],)"
            R"("initial":true})"
            "\n\n"
            R"(data: {"events":[{"type":"delete","key":"a","revision":"7"}]})"
            "\n\n"
            R"(data: {"token":"T","behind_ms":null,"synced":true})"
            "\nid: T\n\n");
}

TEST_F(WatchRoute, AcceptChoosesTheFormat) {
  for (const std::string accept : {"Text/Event-Stream", "a/b, text/event-stream; q=0.5, c/d;q=0"}) {
    EXPECT_TRUE(start_watch("key=a", "Accept: " + accept + "\r\n").has("Type: text/event-stream"));
  }
  for (const std::string accept : {"*/*", "text/event-streams", "text/event-stream;q=0.0, a/b"}) {
    EXPECT_TRUE(start_watch("key=a", "Accept: " + accept + "\r\n").has("application/x-ndjson"));
  }
}

TEST_F(WatchRoute, Http11IsChunkedAndEndsCleanlyAfterAnError) {
  const Client& client = connect("GET /v1/watch?key=a HTTP/1.1\r\n\r\n");
  last_watch().watcher->opened();
  turn();
  EXPECT_TRUE(client.has("X-Accel-Buffering: no\r\n"));
  EXPECT_EQ(client.body(), "1c\r\n{\"token\":\"T\",\"behind_ms\":3}\n\r\n");
  last_watch().watcher->ended(KvCode{kKvForbidden}, "no");
  EXPECT_TRUE(until([&] { return client.stream.closed; }));
  EXPECT_TRUE(client.body().ends_with("\"message\":\"no\",\"retryable\":false}}\n\r\n0\r\n\r\n"));
}

TEST_F(WatchRoute, ProgressRepeats) {
  const Client& client = start_watch("key=a&progress=100ms");
  for (const std::string token : {"U", "V"}) {
    last_watch().position = token;
    EXPECT_TRUE(until([&] { return client.has(R"({"token":")" + token); }));
  }
}

TEST_F(WatchRoute, ItOpensAfterEarlierRequestsAndIsTheLast) {
  kv_.hold = true;
  const Client& client = connect(
      "PUT /v1/kv/a HTTP/1.1\r\n\r\nGET /v1/watch?key=b HTTP/1.1\r\n\r\n"
      "PUT /v1/kv/c HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(watches_.all.empty());
  kv_.held.front()();
  turn();
  EXPECT_EQ(watches_.all.size(), 1U);
  EXPECT_EQ(kv_.keys.size(), 1U);
  EXPECT_FALSE(client.stream.paused) << "a disconnect would go unnoticed";
}

TEST_F(WatchRoute, ADisconnectReleasesTheWatchAtOnce) {
  send("GET /v1/watch?key=opening").stream.break_off();
  EXPECT_TRUE(last_watch().released);
  start_watch().stream.break_off();
  EXPECT_TRUE(last_watch().released);
  Client& half_closed = start_watch();
  half_closed.stream.end();
  EXPECT_TRUE(last_watch().released);
  EXPECT_TRUE(until([&] { return half_closed.stream.closed; }));
}

TEST_F(WatchRoute, AnIdleWatchIsNeitherTimedOutNorEvicted) {
  const Client& client = start_watch();
  const uint64_t later_ns = host_.loop(0)->now_ns() + 2 * limits_.idle_timeout_ns;
  client.session->check_time(later_ns);
  EXPECT_FALSE(client.stream.closed || client.stream.aborted);
  EXPECT_FALSE(client.session->can_be_spared(later_ns));
}

TEST_F(WatchRoute, DrainingEndsItAtEveryStage) {
  kv_.hold = true;
  const Client& queued =
      connect("PUT /v1/kv/a HTTP/1.1\r\n\r\nGET /v1/watch?key=b HTTP/1.1\r\n\r\n");
  const Client& opening = send("GET /v1/watch?key=a");
  const Client& streaming = start_watch();
  last_watch().position = "last";
  for (const Client& client : clients_) client.session->drain();
  kv_.held.front()();
  EXPECT_TRUE(until([&] { return queued.stream.closed && streaming.stream.closed; }));
  EXPECT_TRUE(queued.has("HTTP/1.1 503"));
  EXPECT_EQ(opening.status(), 503);
  EXPECT_EQ(watches_.all.size(), 2U);
  EXPECT_TRUE(streaming.has(R"({"token":"last","behind_ms":3})"
                            "\n"
                            R"({"error":{"code":"starting")"));
}

}  // namespace
}  // namespace grey::http
