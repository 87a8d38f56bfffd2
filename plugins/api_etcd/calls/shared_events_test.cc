// Large events on their way to many clients, with a budget of 8 MiB, of which they may take half.
#include "calls/shared_events.h"

#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

class SharedEventsTest : public SessionFixture {
 protected:
  SharedEventsTest() : SessionFixture(8 * kMiB) {}

  // On a connection of its own.
  Http2Call& stalled_watch(std::string_view key, std::string_view fields = "") {
    holder = &connect<Http2Client>();
    Http2Call& call = created(holder->watch(key, fields));
    call.stall();
    return call;
  }
  std::vector<Http2Client*> watchers_with_full_sockets(std::string_view key) {
    std::vector<Http2Client*> clients(20);
    for (Http2Client*& client : clients) {
      client = &connect<Http2Client>();
      client->set_window(1 << 30);
      created(client->watch(key));
      client->readable_bytes = 0;
    }
    return clients;
  }
  void put(const std::string& key, uint64_t bytes, char letter = 'x') {
    service.put(key, std::string(bytes, letter));
    settle();
  }
  // Revision 2 then takes all the memory for events.
  Http2Call& exhaust_memory() {
    Http2Call& call = stalled_watch("large");
    put("large", 4 * kMiB);
    return call;
  }
  // One account at a time may exceed the budget. While the result lives, no client can.
  Ref<MemoryAccount> overdraw_budget() {
    occupy(8 * kMiB);
    Ref<MemoryAccount> account = open_account();
    EXPECT_EQ(account->may_keep(2 * kMiB), 1U);
    return account;
  }

  Http2Client* holder = nullptr;  // the latest
};

TEST_F(SharedEventsTest, ABatchIsHeldAndChargedOnce) {
  std::vector<Http2Call*> calls(20);
  for (Http2Call*& call : calls) call = &stalled_watch("a");
  const uint64_t idle_bytes = used_bytes();
  const uint64_t before = heap_bytes();
  put("a", 1'000'000);
  pass_ms(1100);
  EXPECT_GT(used_bytes(), idle_bytes + 1'000'000);
  EXPECT_LT(used_bytes(), idle_bytes + 1'100'000);
  EXPECT_LT(heap_bytes(), before + 6 * kMiB);  // with the history, and what the clients have read
  for (Http2Call* call : calls) {
    call->resume();
    EXPECT_EQ(responses(*call), Lines{"0@2 a=1000000*x"});
  }
  pass_ms(1100);
  EXPECT_EQ(used_bytes(), idle_bytes);
}

TEST_F(SharedEventsTest, WatchesThatDifferGetTheirOwnEvents) {
  service.put("a", "old");
  const std::pair<std::string, std::string> cases[] = {
      {create_watch("a"), "0@3 a=3000*x"},
      {create_watch("b"), "1@3 b=3000*y"},
      {create_watch("a", R"(,"prev_kv":true)"), "2@3 a=3000*x(old)"},
      {create_watch("a", kUpToZ), "3@3 a=3000*x b=3000*y c deleted"},
      {create_watch("a", kUpToZ + std::string(R"(,"filters":[1])")), "4@3 a=3000*x b=3000*y"},
      {create_watch("a"), "5@3 a=3000*x"},
  };
  Http2Call& binary = grpc.open("Watch/Watch");
  Http2Call& json = grpc.open("/v3/watch");
  Lines expected;
  for (const auto& [request, response] : cases) {
    binary.send(request);
    json.send(request);
    expected.push_back(response);
  }
  json.end();
  ASSERT_EQ(responses(binary).size(), responses(json).size());
  service.commit({{"a", std::string(3000, 'x')}, {"b", std::string(3000, 'y')}, {"c", ""}});
  EXPECT_EQ(responses(binary), expected);
  EXPECT_EQ(responses(json), expected);
}

TEST_F(SharedEventsTest, ARevisionOfALaterTermIsAnotherBatch) {
  stalled_watch("a");
  put("a", 100'000, 'x');
  service.history.back().value.assign(100'000, 'y');
  ++service.status.term;
  EXPECT_EQ(responses(grpc.watch("a", R"(,"start_revision":2)")),
            (Lines{"0@2 created", "0@2 a=100000*y"}));
}

TEST_F(SharedEventsTest, TheBytesAreThoseOfAnOrdinaryResponse) {
  Http2Call& binary = created(grpc.watch("k", R"(,"watch_id":7)"));
  Reply& json = created(connect<Http1Client>().watch("k"));
  put("k", 3000, '\0');
  EXPECT_EQ(binary.body, std::string("\0\0\0\x0b\xd2", 5) + "\x0a\x04\x18\x02\x20\x01\x10\x07" +
                             "\x5a\xc7\x17\x12\xc4\x17\x0a\x01k\x10\x02\x18\x02\x20\x01" +
                             "\x2a\xb8\x17" + std::string(3000, '\0'));
  EXPECT_EQ(json.body, R"({"result":{"header":{"revision":"2","raft_term":"1"},"events":[{"kv":{)"
                       R"("key":"aw==","create_revision":"2","mod_revision":"2","version":"1",)"
                       R"("value":")" +
                           std::string(4000, 'A') + "\"}}]}}\n");
}

TEST_F(SharedEventsTest, PausedWatchesResumeWhenMemoryIsFreed) {
  Http2Call& large = exhaust_memory();
  Http2Call& waiting = created(grpc.watch("a"));
  Http2Call& small = created(grpc.watch("b"));
  put("a", 100'000);
  put("b", 100);
  EXPECT_EQ(responses(waiting), Lines{});
  EXPECT_EQ(responses(small), Lines{"0@4 b=100*x"});
  large.reset();
  EXPECT_EQ(responses(waiting), Lines{"0@3 a=100000*x"});
}

TEST_F(SharedEventsTest, ClosedStreamsDoNotDelayThoseThatWaitBehindThem) {
  Http2Call& large = exhaust_memory();
  for (int i = 0; i < 50; ++i) created(grpc.watch("a"));
  Http2Call& waiting = created(connect<Http2Client>().watch("a"));
  put("a", 1'000'000);
  grpc.disconnect();
  large.reset();
  EXPECT_EQ(responses(waiting), Lines{"0@3 a=1000000*x"});
}

TEST_F(SharedEventsTest, AStalledClientIsDisconnectedOnlyWhenMemoryIsScarce) {
  stalled_watch("a");
  Http2Client& first = *holder;
  auto& second = connect<Http1Client>();
  created(second.watch("a"));
  second.readable_bytes = 0;
  put("a", 1'500'000);
  pass_ms(10'000);
  EXPECT_TRUE(first.is_connected() && second.is_connected());
  Http2Call& reading = created(grpc.watch("b"));
  stalled_watch("b");
  put("b", 4 * kMiB);
  pass_ms(1000);
  EXPECT_FALSE(first.is_connected());
  pass_ms(4000);
  EXPECT_FALSE(holder->is_connected());
  EXPECT_EQ(responses(reading).size(), 1U);
}

TEST_F(SharedEventsTest, AStalledJsonClientIsDisconnected) {
  auto& client = connect<Http1Client>();
  created(client.watch("a"));
  client.readable_bytes = 0;
  put("a", 4 * kMiB);
  pass_ms(5000);
  EXPECT_FALSE(client.is_connected());
}

TEST_F(SharedEventsTest, OtherTrafficDoesNotExcuseAStalledStream) {
  exhaust_memory();
  service.range_value.assign(100'000, 'v');
  for (int i = 0; i < 25; ++i) {
    holder->call("KV/Range", kKeyA);
    pass_ms(200);
  }
  EXPECT_FALSE(holder->is_connected());
}

TEST_F(SharedEventsTest, AReadingClientIsNeverDisconnected) {
  auto& json = connect<Http1Client>();
  Reply& text = created(json.watch("a"));
  Http2Call& binary = created(grpc.watch("a"));
  grpc.readable_bytes = json.readable_bytes = 0;
  put("a", 4 * kMiB);
  for (int i = 0; i < 320; ++i) {
    grpc.readable_bytes = json.readable_bytes = 30'000;
    pass_ms(100);
  }
  EXPECT_TRUE(grpc.is_connected() && json.is_connected());
  EXPECT_EQ(responses(binary).size(), 1U);
  EXPECT_EQ(responses(text).size(), 1U);
}

TEST_F(SharedEventsTest, NorIsOneWhoseStreamsShareItsBandwidth) {
  for (int i = 0; i < 20; ++i) created(grpc.watch("a"));
  Http2Call& slow = created(connect<Http2Client>().watch("b"));
  slow.stall();
  grpc.readable_bytes = 0;
  put("a", 150'000);
  put("b", 4 * kMiB);
  for (int i = 0; i < 120; ++i) {
    grpc.readable_bytes = 30'000;
    slow.resume();  // for one window
    slow.stall();
    pass_ms(100);
  }
  EXPECT_TRUE(grpc.is_connected());
  EXPECT_EQ(responses(grpc.calls.back()), Lines{"0@2 a=150000*x"});
}

TEST_F(SharedEventsTest, SocketsGetSmallWindowsWhileMemoryIsShort) {
  grpc.set_window(1 << 30);
  auto& json = connect<Http1Client>();
  Reply& text = created(json.watch("a"));
  Http2Call& binary = created(grpc.watch("a"));
  const Ref<MemoryAccount> overdrawn = overdraw_budget();
  put("a", 500'000);
  EXPECT_EQ(responses(binary), Lines{"0@2 a=500000*x"});
  EXPECT_EQ(responses(text), Lines{"0@2 a=500000*x"});
  EXPECT_LT(std::max(grpc.most_unsent_bytes, json.most_unsent_bytes), 40 * kKiB);
  occupy(0);
  put("a", 500'000);
  EXPECT_GT(std::min(grpc.most_unsent_bytes, json.most_unsent_bytes), 500'000U);
}

TEST_F(SharedEventsTest, TheSocketsOfManyWatchersShareAQuarterOfTheBudget) {
  const std::vector<Http2Client*> clients = watchers_with_full_sockets("a");
  put("a", 2'000'000);
  for (const Http2Client* client : clients) {
    EXPECT_GT(client->socket.unsent, 90 * kKiB);
    EXPECT_LT(client->socket.unsent, 120 * kKiB);
  }
  for (Http2Client* client : clients) client->readable_bytes = UINT64_MAX;
  pass_ms(300);
  for (Http2Client* client : clients) {
    EXPECT_EQ(responses(client->calls.back()), Lines{"0@2 a=2000000*x"});
  }

  grpc.set_window(1 << 30);
  created(grpc.watch("b"));
  put("b", 2'000'000);
  EXPECT_GT(grpc.most_unsent_bytes, kMiB) << "a single watcher gets the whole window again";
}

TEST_F(SharedEventsTest, WatchersWithClosedWindowsDoNotReduceTheShareOfOthers) {
  for (int i = 0; i < 20; ++i) stalled_watch("a");
  put("a", 1'000'000);
  grpc.set_window(1 << 30);
  created(grpc.watch("b"));
  put("b", 2'000'000);
  EXPECT_GT(grpc.most_unsent_bytes, kMiB);
}

TEST_F(SharedEventsTest, NewEventsDoNotPostponeTheNextFlush) {
  grpc.set_window(1 << 30);
  Http2Call& watch = created(grpc.watch("a"));
  watchers_with_full_sockets("a");
  created(grpc.watch("b"));
  grpc.readable_bytes = 0;
  put("a", 150'000);
  for (int i = 0; i < 10; ++i) put("b", 1);
  grpc.readable_bytes = UINT64_MAX;
  pass_ms(60);
  EXPECT_EQ(responses(watch), Lines{"0@2 a=150000*x"});
}

TEST_F(SharedEventsTest, AClientIsNotBlamedForTheSmallWindowsOfABusyLoop) {
  grpc.set_window(1 << 30);
  created(grpc.watch("a"));
  const Ref<MemoryAccount> overdrawn = overdraw_budget();
  service.put("a", std::string(4 * kMiB, 'x'));
  service.step();
  for (int second = 0; second < 8; ++second) {
    loop().run_once(1'000'000'000);
    grpc.transfer();
  }
  EXPECT_LT(grpc.calls[0].body.size(), kMiB);
  EXPECT_TRUE(grpc.is_connected());
}

TEST_F(SharedEventsTest, ASocketWithAFullWindowIsNotRead) {
  grpc.set_window(1 << 30);
  Http2Call& watch = created(grpc.watch("a"));
  const Ref<MemoryAccount> overdrawn = overdraw_budget();
  grpc.readable_bytes = 0;
  put("a", 500'000);
  EXPECT_LT(grpc.socket.unsent, 40 * kKiB);
  EXPECT_TRUE(grpc.socket.paused);
  grpc.readable_bytes = UINT64_MAX;
  pass_ms(300);
  EXPECT_EQ(responses(watch), Lines{"0@2 a=500000*x"});
  EXPECT_FALSE(grpc.socket.paused);
}

}  // namespace
}  // namespace grey::etcd
