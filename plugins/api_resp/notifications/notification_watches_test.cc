// What a client sees when the service opens, feeds and ends its watches at chosen moments.
#include "notifications/notification_watches.h"

#include <gtest/gtest.h>

#include <deque>

#include "grey/common/memory_budget.h"
#include "grey/testkit/fake_server.h"
#include "pacer.h"
#include "session.h"
#include "testing_service.h"

namespace grey::resp {
namespace {

struct ScriptedWatch final : KvWatch {
  Object* query(const char* /*id*/) noexcept override { return nullptr; }
  void retain() noexcept override { ++references; }
  void release() noexcept override { --references; }
  void resume() noexcept override { ++resumptions; }
  ByteView token() noexcept override { return {}; }
  uint64_t behind_ms() noexcept override { return 0; }

  void send(std::initializer_list<std::pair<KvEventType, std::string_view>> changes,
            bool is_accepted = true) const {
    std::vector<KvEvent> events;
    for (const auto& [type, key] : changes)
      events.push_back({type, 0, 1, 0, {}, 1, view_of(key), {}});
    KvEventBatch batch{};
    batch.struct_size = sizeof(batch);
    batch.count = static_cast<uint32_t>(events.size());
    batch.events = events.data();
    EXPECT_EQ(watcher->events(&batch), is_accepted);
  }

  KvWatcher* watcher = nullptr;
  int references = 1;
  int resumptions = 0;
};

struct ScriptedWatches final : testkit::Service<KvWatches> {
  KvWatch* open(Loop* /*loop*/, const KvWatchRequest* /*request*/,
                KvWatcher* watcher) noexcept override {
    all.emplace_back().watcher = watcher;
    return &all.back();
  }
  int open_count() const {
    int count = 0;
    for (const ScriptedWatch& watch : all) count += watch.references;
    return count;
  }

  std::deque<ScriptedWatch> all;
};

struct WatchOnlyKv final : testkit::Service<KvService> {
  Object* query(const char* id) noexcept override {
    return std::string_view(id) == KvWatches::kInterfaceId ? &watches : nullptr;
  }
  void submit(Loop*, const KvRequest*, KvDone*) noexcept override { ADD_FAILURE(); }
  void submit_range(Loop*, const KvRangeRequest*, KvRangeDone*) noexcept override { ADD_FAILURE(); }
  void document(Loop*, const char*, KvDocumentDone*) noexcept override { ADD_FAILURE(); }
  void act(Loop*, const char*, ByteView, uint64_t, KvDocumentDone*) noexcept override {
    ADD_FAILURE();
  }

  ScriptedWatches watches;
};

class NotificationWatchesTest : public testing::Test {
 protected:
  NotificationWatchesTest() {
    std::string error;
    context_.settings.notifications =
        NotificationFlags::parse("KEA", &error).value_or(NotificationFlags());
    session_ = server_.open(&stream_);
  }
  ~NotificationWatchesTest() override {
    context_.stopping = true;
    session_->give_up();
    session_.reset();
    bool stopped = false;
    context_.stop(completion([&stopped](Status) { stopped = true; }));
    EXPECT_TRUE(host_.fake_loop().run_until([&stopped] { return stopped; }));
    EXPECT_EQ(kv_.watches.open_count(), 0);
    EXPECT_EQ(budget_.used(), 0U);
  }

  // The values that the client has received since the last call, separated by spaces.
  std::string received() {
    for (int i = 0; i < 16; ++i) (void)host_.fake_loop().run_until([] { return true; });
    const std::string sent = std::exchange(stream_.sent, {});
    std::string text;
    for (size_t at = 0, end = 0; (end = sent.find("\r\n", at)) != std::string::npos; at = end + 2) {
      if (sent[at] == '*' || sent[at] == '$') continue;
      text.append(text.empty() ? "" : " ").append(sent, at, end - at);
    }
    return text;
  }
  std::string ask(const std::string& line) {
    stream_.receive(line + "\n");
    return received();
  }
  ScriptedWatch& watch(size_t index) { return kv_.watches.all.at(index); }
  void subscribe_to_key_a() {
    ask("SUBSCRIBE __keyspace@0__:a");
    watch(0).watcher->opened();
    ASSERT_EQ(received(), "subscribe __keyspace@0__:a :1");
  }

  testkit::FakeHost host_;
  WatchOnlyKv kv_;
  FakeTransactions txns_;
  FakeNamespaces namespaces_;
  Context context_{&host_, {&kv_, &txns_, &namespaces_}, {}};
  MemoryBudget budget_{host_.loop(0), 64 << 20};
  testkit::FakeStream stream_{host_.loop(0)};
  testkit::FakeServer<Session> server_{&host_, [this](Stream* stream) {
                                         return std::make_shared<Session>(
                                             &context_, budget_.open_account(), stream);
                                       }};
  std::shared_ptr<Session> session_;
};

TEST_F(NotificationWatchesTest, TheConfirmationWaitsForAllWatchesAndPrecedesTheirMessages) {
  EXPECT_EQ(ask("SUBSCRIBE __keyspace@0__:a __keyspace@0__:b\nPING"), "");
  watch(0).watcher->opened();
  watch(0).send({{KvEventType::erase, "a"}});
  EXPECT_EQ(received(), "");
  watch(1).watcher->opened();
  watch(1).send({{KvEventType::put, "b"}});
  EXPECT_EQ(received(),
            "subscribe __keyspace@0__:a :1 subscribe __keyspace@0__:b :2 "
            "message __keyspace@0__:b set pong ");
}

TEST_F(NotificationWatchesTest, SubscriptionsToTheSameKeysShareAWatchAndItsOrder) {
  ask("SUBSCRIBE __keyevent@0__:set");
  watch(0).watcher->opened();
  received();
  EXPECT_EQ(ask("SUBSCRIBE __keyevent@0__:del"), "subscribe __keyevent@0__:del :2");
  watch(0).send({{KvEventType::put, "a"}, {KvEventType::erase, "a"}, {KvEventType::put, "a"}});
  EXPECT_EQ(received(),
            "message __keyevent@0__:set a message __keyevent@0__:del a "
            "message __keyevent@0__:set a");
  ask("UNSUBSCRIBE __keyevent@0__:set");
  EXPECT_EQ(kv_.watches.open_count(), 1);
  ask("UNSUBSCRIBE");
  EXPECT_EQ(kv_.watches.open_count(), 0);
}

TEST_F(NotificationWatchesTest, ARefusedWatchFailsItsCommandAndKeepsEarlierSubscriptions) {
  subscribe_to_key_a();
  ask("SUBSCRIBE news __keyspace@0__:b __keyspace@0__:c");
  watch(1).watcher->opened();
  watch(2).watcher->ended(KvCode::busy, "too many");
  EXPECT_EQ(received(), "-TRYAGAIN cannot watch for keyspace notifications: too many");
  EXPECT_EQ(kv_.watches.open_count(), 1);
  EXPECT_EQ(ask("UNSUBSCRIBE"), "unsubscribe __keyspace@0__:a :0");
  EXPECT_FALSE(stream_.closed);
}

TEST_F(NotificationWatchesTest, AnOutageWhileSubscribingAlsoClosesTheConnection) {
  ask("SUBSCRIBE __keyspace@0__:a\nPING");
  watch(0).watcher->ended(KvCode::no_quorum, "no quorum");
  EXPECT_EQ(received(), "-CLUSTERDOWN cannot watch for keyspace notifications: no quorum");
  EXPECT_TRUE(stream_.closed);
}

TEST_F(NotificationWatchesTest, ACompactedWatchDisconnectsAfterItsLastMessage) {
  subscribe_to_key_a();
  watch(0).send({{KvEventType::expired, "a"}});
  watch(0).watcher->ended(static_cast<KvCode>(kKvCompacted), "compacted");
  EXPECT_EQ(received(), "message __keyspace@0__:a expired");
  EXPECT_TRUE(stream_.closed);
}

TEST_F(NotificationWatchesTest, AWatchThatEndsFailsASubscriptionInProgress) {
  subscribe_to_key_a();
  ask("SUBSCRIBE __keyspace@0__:b");
  watch(0).watcher->ended(KvCode::starting, "stopping");
  EXPECT_EQ(received(), "-ERR the connection is closing; reconnect and subscribe again");
  EXPECT_TRUE(stream_.closed);
  EXPECT_EQ(kv_.watches.open_count(), 0);
}

TEST_F(NotificationWatchesTest, AClientMayLeaveWhileItsWatchOpens) {
  ask("SUBSCRIBE __keyspace@0__:a");
  stream_.break_off();
  EXPECT_EQ(kv_.watches.open_count(), 0);
}

TEST_F(NotificationWatchesTest, ASlowSubscriberIsDisconnectedInTheMiddleOfABatch) {
  subscribe_to_key_a();
  context_.settings.subscriber_bytes = 64;
  watch(0).send({{KvEventType::put, "a"}, {KvEventType::put, "a"}, {KvEventType::put, "a"}});
  received();
  EXPECT_TRUE(stream_.aborted);
  EXPECT_EQ(kv_.watches.open_count(), 0);
}

TEST_F(NotificationWatchesTest, ABacklogPausesTheWatchAndLosesNoMessage) {
  ask("PSUBSCRIBE __keyspace@0__:*1 __keyspace@0__:*2 __keyspace@0__:*3 __keyspace@0__:*k");
  watch(0).watcher->opened();
  received();
  const std::string key(32 << 10, 'k');
  // Inside a task of the pacer, the watch has to wait for its turn.
  context_.pacers[0]->run([&] {
    watch(0).send({{KvEventType::put, key}, {KvEventType::erase, "a1"}});
    watch(0).send({{KvEventType::put, "a2"}}, false);
  });
  EXPECT_EQ(received(), "pmessage __keyspace@0__:*k __keyspace@0__:" + key +
                            " set pmessage __keyspace@0__:*1 __keyspace@0__:a1 del");
  EXPECT_EQ(watch(0).resumptions, 1);
}

TEST_F(NotificationWatchesTest, TooManySubscriptionsOpenNoWatch) {
  subscribe_to_key_a();
  std::string line = "SUBSCRIBE";
  for (size_t i = 0; i < kMaxNotifiedSubscriptions; ++i) {
    line += " __keyspace@0__:" + std::to_string(i);
  }
  EXPECT_TRUE(ask(line).starts_with("-ERR too many subscriptions to keyspace notifications"));
  EXPECT_EQ(kv_.watches.all.size(), 1U);
}

TEST_F(NotificationWatchesTest, ManyWatchesOpenAFewAtATime) {
  std::string line = "SUBSCRIBE";
  for (int i = 0; i < 40; ++i) line += " __keyspace@0__:" + std::to_string(i);
  ask(line);
  EXPECT_EQ(kv_.watches.open_count(), 16);
  for (size_t i = 0; i < 39; ++i) watch(i).watcher->opened();
  EXPECT_EQ(received(), "");
  watch(39).watcher->opened();
  EXPECT_TRUE(received().ends_with(":39 :40"));
}

}  // namespace
}  // namespace grey::resp
