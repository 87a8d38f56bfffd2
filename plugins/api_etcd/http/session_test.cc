// Resets, GOAWAY, drains and disconnects at inconvenient moments. The sanitizers check most of it.
#include "http/session.h"

#include <algorithm>
#include <random>

#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

enum class Interruption : uint8_t { reset, goaway, half_close, disconnect, drain };

constexpr Interruption kInterruptions[] = {Interruption::reset, Interruption::goaway,
                                           Interruption::half_close, Interruption::disconnect,
                                           Interruption::drain};

// A connection with every kind of call, which makes every kind of callback in turn.
struct Conversation {
  static constexpr int kSteps = 11;

  Conversation() { server.holds_service = true; }

  // It does nothing if an interruption has removed its object.
  void step(int number) {
    ScriptedService& service = server.service;
    ScriptedWatch* first = service.watches.empty() ? nullptr : service.watches.front();
    if (number == 0) client.deliver();
    if (number == 2) service.put("a", "small");
    if (number == 3) service.put("a", std::string(100'000, 'x'));
    if (number >= 1 && number <= 3 && first) first->step();    // opened, events
    if (number == 4 && first) service.watches.back()->step();  // opened, which cancels it
    if (number == 5 && first) service.watches.back()->end(KvCode::bad_request);
    if (number >= 6 && number <= 8 && !service.requests.empty()) service.respond();
    if (number == 9 && first) first->end(static_cast<KvCode>(kKvCompacted));
    if (number == 10) server.pass_ms(1100);
  }

  void interrupt(Interruption how) {
    if (how == Interruption::reset) {
      for (Http2Call& call : client.calls) call.reset();
    }
    if (how == Interruption::goaway) client.go_away();
    if (how == Interruption::half_close) client.half_close();
    if (how == Interruption::disconnect) client.disconnect();
    if (how == Interruption::drain) server.drain();
    client.deliver();
  }

  TestServer server;
  Http2Client& client = server.connect<Http2Client>();
  Http2Call& watch = client.watch("a")
                         .send(create_watch("b"))
                         .send(cancel_watch(1))
                         .send(create_watch("c"))
                         .send(kRequestProgress);
  Http2Call& renewals = client.open("Lease/LeaseKeepAlive").send("{}").send("{}");
};

TEST(Interruptions, TheConversationMakesEveryCallback) {
  Conversation talk;
  for (int step = 0; step < Conversation::kSteps; ++step) {
    talk.step(step);
    talk.server.settle();
  }
  const Lines lines = talk.watch.take_watch_responses();
  ASSERT_EQ(lines.size(), 8U);
  EXPECT_EQ(lines[2], "0@3 a=100000*x");
  EXPECT_EQ(lines[4], "1@3 canceled");
  EXPECT_EQ(lines[6], "-1@3");
  EXPECT_EQ(talk.renewals.take_protobuf().size(), 2U);
}

enum class Moment : uint8_t { before, inside, before_flush };

void interrupt_once(Interruption how, int at, Moment moment) {
  SCOPED_TRACE(testing::Message() << "interruption " << static_cast<int>(how) << ", step " << at
                                  << ", moment " << static_cast<int>(moment));
  Conversation talk;
  talk.client.call("KV/Put", kKeyA);
  bool has_happened = false;
  const auto interrupt = [&] {
    if (!std::exchange(has_happened, true)) talk.interrupt(how);
  };
  for (int step = 0; step < Conversation::kSteps; ++step) {
    // The put responds last, so that its response is not the one that is interrupted.
    auto& requests = talk.server.service.requests;
    std::stable_partition(requests.begin(), requests.end(),
                          [](const auto& each) { return each.key.empty(); });
    if (step == at && moment == Moment::before) interrupt();
    if (step == at && moment == Moment::inside) talk.server.loop().on_next_defer = interrupt;
    talk.step(step);
    ASSERT_TRUE(has_happened || step != at || moment != Moment::inside);
    if (step == at) interrupt();
    talk.server.settle();
  }
  EXPECT_TRUE(talk.server.service.watches.empty() || how == Interruption::goaway);
  EXPECT_EQ(talk.server.stop(), "");
}

TEST(Interruptions, BetweenAnyTwoCallbacks) {
  for (const Interruption how : kInterruptions) {
    for (int at = 0; at < Conversation::kSteps; ++at) {
      interrupt_once(how, at, Moment::before);
      interrupt_once(how, at, Moment::before_flush);
    }
  }
}

// The stream is destroyed while the call is sending its response to the callback.
TEST(Interruptions, InsideEveryCallback) {
  for (const Interruption how : kInterruptions) {
    for (int at = 1; at <= 9; ++at) interrupt_once(how, at, Moment::inside);
  }
}

TEST(Interruptions, BetweenTheFragmentsOfABatch) {
  TestServer server;
  auto& client = server.connect<Http2Client>();
  client.watch("a", kUpToZ + std::string(R"(,"fragment":true)"));
  server.settle();
  server.service.commit({{"a", std::string(kMiB, 'x')}, {"b", std::string(kMiB, 'x')}});
  server.loop().on_next_defer = [&client] { client.disconnect(); };
  server.service.step();
  EXPECT_FALSE(client.is_connected());
  EXPECT_EQ(server.stop(), "");
}

TEST(Interruptions, ACallMayFinishInsideEveryCallback) {
  for (int callback = 0; callback < 3; ++callback) {
    TestServer server;
    server.holds_service = true;
    Http2Call& call = server.connect<Http2Client>().watch("a");
    if (callback == 2) call.send(kRequestProgress);
    call.send_bytes(grpc_frame("\x0a"));
    server.settle();
    ScriptedWatch* watch = server.service.watches.at(0);
    callback == 0 ? watch->end(KvCode::bad_request) : void(watch->step());
    if (callback == 2) server.service.respond();
    EXPECT_TRUE(server.service.watches.empty());
    server.settle();
    EXPECT_EQ(call.grpc_status, 13);
    EXPECT_EQ(server.stop(), "");
  }
}

TEST(Interruptions, ADisconnectAfterAnyByte) {
  const std::string requests = Http1Client::request("/v3/kv/put", kKeyA) +
                               Http1Client::request("/v3/watch", create_watch("a"));
  for (size_t sent = 0; sent <= requests.size(); ++sent) {
    TestServer server;
    auto& client = server.connect();
    client.write(requests.substr(0, sent));
    sent % 2 == 0 ? server.settle() : void(client.deliver());
    ASSERT_EQ(server.stop(), "") << sent;
  }
}

// Clients, the service and the loop act in random order, with little memory. Every watch must get
// a prefix of its key's history, and all of it unless something has ended the watch.
class RandomRun {
 public:
  explicit RandomRun(uint32_t seed) : random_(seed) {
    server_.holds_service = true;
    for (int i = 0; i < 3; ++i) clients_.push_back(&server_.connect<Http2Client>());
  }

  void act() {
    switch (below(5)) {
      case 0:
        return send();
      case 1:
        return below(3) == 0 ? disturb() : send();
      case 2:
      case 3:
        return serve();
      default:
        if (below(2) == 0) pick(all_connections())->transfer();
        below(3) == 0 ? server_.settle() : void(server_.loop().run_once());
    }
  }

  // Returns how many watches have got their whole history.
  size_t check() {
    server_.holds_service = false;
    server_.occupy(0);
    for (TestConnection* each : all_connections()) each->readable_bytes = UINT64_MAX;
    for (Http2Call* call : streams_) call->resume();
    server_.pass_ms(3000);
    size_t complete = 0;
    for (const Watch& watch : watches_) complete += check_watch(watch) ? 1 : 0;
    for (const Http2Client* client : clients_) {
      for (const Http2Call& call : client->calls) {
        const bool is_unary = call.type == Message::range_response;
        EXPECT_TRUE(!is_unary || call.is_closed || !client->is_connected() ||
                    !client->goaways.empty());
      }
    }
    EXPECT_EQ(server_.stop(), "");
    return complete;
  }

 private:
  struct Watch {
    TestConnection* connection;
    Reply* reply;
    Http2Call* call;  // null for HTTP/1.1
    std::string key;
  };

  uint32_t below(size_t count) { return static_cast<uint32_t>(random_() % count); }
  template <typename Item>
  Item* pick(const std::vector<Item*>& items) {
    return items[below(items.size())];
  }
  std::string random_key() { return below(2) == 0 ? "a" : "b"; }
  std::vector<TestConnection*> all_connections() const {
    std::vector<TestConnection*> all(clients_.begin(), clients_.end());
    for (const Watch& watch : watches_) {
      if (!watch.call) all.push_back(watch.connection);
    }
    return all;
  }

  void send() {
    constexpr char kFromStart[] = R"(,"start_revision":1,"watch_id":1)";
    Http2Client*& client = clients_[below(clients_.size())];
    if (!client->is_connected() && !is_draining_) client = &server_.connect<Http2Client>();
    const std::string key = random_key();
    const uint32_t kind = below(8);
    if (kind <= 1) {
      streams_.push_back(&client->watch(key, kFromStart));
      watches_.push_back({client, streams_.back(), streams_.back(), key});
    } else if (kind == 2 && !is_draining_) {
      auto& json = server_.connect<Http1Client>();
      watches_.push_back({&json, &json.watch(key, kFromStart), nullptr, key});
    } else if (kind == 3) {
      streams_.push_back(&client->call("KV/Range", kKeyA));
    } else if (kind == 4) {
      streams_.push_back(&client->open("Lease/LeaseKeepAlive").send("{}").send("{}"));
    } else if (Http2Call* call =
                   watches_.empty() ? nullptr : watches_[below(watches_.size())].call) {
      call->send(kind == 5   ? create_watch(key, R"(,"watch_id":2)")
                 : kind == 6 ? cancel_watch(below(8) == 0 ? 1 : 2)
                             : kRequestProgress);
    }
    client->deliver();
  }

  void disturb() {
    TestConnection* connection = pick(all_connections());
    Http2Call* call = streams_.empty() ? nullptr : pick(streams_);
    const uint32_t kind = below(16);
    if (kind <= 1 && call) call->reset();
    if (kind >= 2 && kind <= 4 && call) call->stall();
    if (kind == 5 && call) call->resume();
    if (kind == 6) pick(clients_)->go_away();
    if (kind == 7) connection->disconnect();
    if (kind == 8) connection->half_close();
    if (kind == 9 || kind == 10) connection->readable_bytes = below(100'000);
    if (kind == 11 || kind == 12) server_.occupy(below(3) * kBudgetBytes);
    if (kind == 13 || kind == 14) server_.pass_ms(1500);
    if (kind == 15 && below(4) == 0) {
      is_draining_ = true;
      server_.drain();
    }
  }

  void serve() {
    constexpr KvCode kCodes[] = {KvCode::busy, KvCode::no_quorum, KvCode::bad_request,
                                 static_cast<KvCode>(kKvCompacted)};
    ScriptedService& service = server_.service;
    const KvCode error = kCodes[below(std::size(kCodes))];
    const uint32_t kind = below(32);
    if (kind < 4) {
      const size_t bytes = below(2) == 0 ? 100 : 3000 + below(2) * 70'000;
      service.put(random_key(), std::string(bytes, static_cast<char>('a' + below(26))));
    } else if (kind < 10 && !service.requests.empty()) {
      service.respond(below(service.requests.size()), kind == 4 ? error : KvCode::ok);
    } else if (kind < 14) {
      service.step();
    } else if (!service.watches.empty()) {
      kind == 14 ? pick(service.watches)->end(error) : void(pick(service.watches)->step());
    }
  }

  bool check_watch(const Watch& watch) {
    Lines expected;
    for (const ScriptedService::Change& change : server_.service.history) {
      if (change.key != watch.key) continue;
      expected.push_back("1@" + std::to_string(change.revision) + ' ' + change.key + '=' +
                         abbreviated(change.value));
    }
    bool has_ended = !watch.connection->is_connected() || watch.reply->is_complete ||
                     (watch.call && (watch.call->is_closed || watch.call->http_status == 0));
    Lines events;
    for (const std::string& line : watch.reply->take_watch_responses()) {
      const bool is_own = line.starts_with("1@");
      if (line.find("canceled") != line.npos) {
        has_ended = has_ended || is_own || line.starts_with("-1@");
      } else if (is_own && !line.ends_with("created")) {
        events.push_back(line);
      }
    }
    if (has_ended && events.size() < expected.size()) expected.resize(events.size());
    EXPECT_EQ(events, expected);
    return !has_ended;
  }

  static constexpr uint64_t kBudgetBytes = 256 * kKiB;

  std::mt19937 random_;
  TestServer server_{kBudgetBytes};
  std::vector<Http2Client*> clients_;
  std::vector<Http2Call*> streams_;
  std::vector<Watch> watches_;
  bool is_draining_ = false;
};

// With --gtest_shuffle --gtest_repeat=N, it tries other seeds.
TEST(Interruptions, InRandomOrder) {
  constexpr uint32_t kSeeds = 60;
  const int round = GTEST_FLAG_GET(shuffle) ? testing::UnitTest::GetInstance()->random_seed() : 0;
  size_t complete_watches = 0;
  for (uint32_t i = 0; i < kSeeds && !HasFailure(); ++i) {
    const uint32_t seed = static_cast<uint32_t>(round) * kSeeds + i;
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomRun run(seed);
    for (int step = 0; step < 200; ++step) run.act();
    complete_watches += run.check();
  }
  EXPECT_GT(complete_watches, kSeeds);
}

}  // namespace
}  // namespace grey::etcd
