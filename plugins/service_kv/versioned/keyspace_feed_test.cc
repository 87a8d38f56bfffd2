// Watches of a keyspace on a node that does not lead it. The cost of a pass is what the leader's
// engine scans.
#include <deque>

#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

using ops::Verb;

// Its lines also have the previous values.
struct PreviousWatcher final : KvVersionedWatcher {
  void opened(const KvKeyspaceStatus* /*status*/) noexcept override {}
  bool events(const KvVersionedEvent* given, uint64_t count,
              const KvKeyspaceStatus* /*status*/) noexcept override {
    if (is_paused) return false;
    for (const auto& event : std::span(given, count)) {
      lines.push_back(item_text(event.item) + " was " + string_of(event.previous.value));
    }
    return true;
  }
  void ended(KvCode /*code*/, const char* message,
             const KvKeyspaceStatus* /*status*/) noexcept override {
    lines.emplace_back(message);
  }
  bool is_paused = false;
  Lines lines;
  Ref<KvVersionedWatch> watch;
};

struct KeyspaceFeedTest : KeyspaceFixture {
  void TearDown() override {
    watchers.clear();
    KeyspaceFixture::TearDown();
  }

  // These two return before it has opened.
  template <typename Watcher>
  Watcher& begin_watch(Watcher& watcher, std::string_view key, int64_t from, uint32_t flags) {
    const KvVersionedWatchRequest request{
        sizeof(request), flags, view_of("k"), view_of(key), {}, from, 0};
    watcher.watch = Ref<KvVersionedWatch>::adopt(
        query_interface<KvVersioned>(caller.get())->watch(entry().loop(), &request, &watcher));
    return watcher;
  }
  KeyspaceWatcher& begin_watch(std::string_view key, int64_t from) {
    return begin_watch(watchers.emplace_back(), key, from, 0);
  }
  KeyspaceWatcher& open(std::string_view key, std::string_view end = "", int64_t from = 0) {
    watch(&watchers.emplace_back(), key, end, from);
    return watchers.back();
  }
  static void resume(KeyspaceWatcher& watcher) {
    watcher.is_paused = false;
    watcher.watch->resume();
  }

  // Several pages of other keys, and then one put of each quiet key. Returns the first revision.
  int64_t write_history() {
    const std::string value(kHistoryBytes / kBusyRevisions, 'v');
    const int64_t first = must(ops::put("busy", value));
    for (int i = 1; i < kBusyRevisions; ++i) must(ops::put("busy", value));
    for (int i = 0; i < kQuietKeys; ++i) must(ops::put(quiet_key(i), "v"));
    scanned_bytes() = 0;
    return first;
  }
  static std::string quiet_key(int number) { return "quiet/" + std::to_string(number); }
  void expect_quiet_events() {
    world.run_for(2000);
    for (int i = 0; i < kQuietKeys; ++i) {
      const KeyspaceWatcher& watcher = watchers.at(static_cast<size_t>(i));
      ASSERT_EQ(watcher.lines, Lines{quiet_key(i) + "=v"});
      ASSERT_EQ(watcher.watch->progress(), last.status.revision);
    }
  }
  uint64_t& scanned_bytes() { return servers[0]->storage.scanned_bytes; }

  static constexpr uint64_t kHistoryBytes = 5'000'000;
  static constexpr int kBusyRevisions = 100;
  static constexpr int kQuietKeys = 100;
  std::deque<KeyspaceWatcher> watchers;
};

TEST_F(KeyspaceFeedTest, EachLiveWatchGetsOnlyItsKeys) {
  start();
  KeyspaceWatcher& key = open("b");
  KeyspaceWatcher& prefix = open("b/", "b0");
  KeyspaceWatcher& range = open("a", "b/2");
  KeyspaceWatcher& rest = open("b/2", ops::kNoEnd);
  KeyspaceWatcher& idle = open("c", "d");
  for (const char* each : {"b/2", "b", "d", "b/1"}) must(ops::put(each, ""));
  world.run_for(100);
  EXPECT_EQ(key.lines, Lines{"b="});
  EXPECT_EQ(prefix.lines, (Lines{"b/2=", "b/1="}));
  EXPECT_EQ(range.lines, (Lines{"b=", "b/1="}));
  EXPECT_EQ(rest.lines, (Lines{"b/2=", "d="}));
  EXPECT_EQ(idle.lines, Lines{});
  EXPECT_EQ(idle.watch->progress(), last.status.revision);
}

TEST_F(KeyspaceFeedTest, WatchesFromDifferentRevisionsShareAPass) {
  start();
  const int64_t first = write_history();
  for (int i = 0; i < kQuietKeys; ++i) begin_watch(quiet_key(i), first + i * 37 % kBusyRevisions);
  expect_quiet_events();
  EXPECT_GT(scanned_bytes(), kHistoryBytes);
  EXPECT_LT(scanned_bytes(), 3 * kHistoryBytes);
}

TEST_F(KeyspaceFeedTest, WatchesThatArriveOneAfterAnotherShareAFewPasses) {
  start();
  const int64_t first = write_history();
  for (int i = 0; i < kQuietKeys; ++i) open(quiet_key(i), "", first);
  expect_quiet_events();
  EXPECT_LT(scanned_bytes(), 10 * kHistoryBytes);
}

TEST_F(KeyspaceFeedTest, APageOfANarrowWatchScansABoundedPart) {
  start();
  const std::string value(1 << 20, 'v');
  const int64_t first = must(ops::put("quiet", "1"));
  for (int i = 0; i < 20; ++i) must(ops::put("busy", value));
  must(ops::put("quiet", "2"));
  KeyspaceWatcher& watcher = begin_watch("quiet", first);
  ASSERT_TRUE(world.run_until([&watcher] { return !watcher.lines.empty(); }));
  EXPECT_EQ(watcher.lines, Lines{"quiet=1"});
  world.run_for(100);
  EXPECT_EQ(watcher.lines, (Lines{"quiet=1", "quiet=2"}));
}

TEST_F(KeyspaceFeedTest, InAStormOnlyAWatchWithAStartOpensWithoutTheLeader) {
  start();
  const int64_t revision = must(ops::put("a", "1"));
  for (int i = 0; i < 50; ++i) begin_watch("a", revision + 1);
  ASSERT_TRUE(world.run_until([this] { return watchers.back().is_open; }));
  servers[0]->storage.gets_block = servers[0]->storage.holds_gets = true;
  entry().storage.gets_block = entry().storage.holds_gets = true;
  KeyspaceWatcher& resuming = begin_watch("a", revision + 1);
  KeyspaceWatcher& fresh = begin_watch("a", 0);
  world.run_for(50);
  EXPECT_TRUE(resuming.is_open);
  EXPECT_FALSE(fresh.is_open);
  for (const auto& server : servers) {
    server->storage.gets_block = server->storage.holds_gets = false;
    for (const auto& get : std::exchange(server->storage.held_gets, {})) get();
  }
  ASSERT_TRUE(world.run_until([&fresh] { return fresh.is_open; }));
  must(ops::put("a", "2"));
  world.run_for(100);
  EXPECT_EQ(resuming.lines, Lines{"a=2"});
  EXPECT_EQ(fresh.lines, Lines{"a=2"});
}

TEST_F(KeyspaceFeedTest, APausedWatchHoldsUpNoOtherAndMissesNothing) {
  start();
  const int64_t first = write_history();
  KeyspaceWatcher& paused = begin_watch("busy", first);
  KeyspaceWatcher& reading = begin_watch("busy", first);
  paused.is_paused = true;
  must(ops::put("busy", "last"));
  world.run_for(2000);
  EXPECT_EQ(reading.lines.size(), kBusyRevisions + 1U);
  EXPECT_EQ(paused.watch->progress(), 0);
  resume(paused);
  world.run_for(2000);
  EXPECT_TRUE(paused.lines == reading.lines);
  EXPECT_EQ(paused.watch->progress(), last.status.revision);
}

TEST_F(KeyspaceFeedTest, AWatchThatJoinsDuringANarrowerReadGetsItsKeysAndPreviousValues) {
  start();
  const int64_t first = must(ops::put("a", "1"));
  must(ops::put("b", "1"));
  must(ops::put("a", "2"));
  KeyspaceWatcher& other_key = begin_watch("b", first);
  PreviousWatcher previous;
  begin_watch(previous, "a", first, kKvWithItems);
  other_key.is_paused = previous.is_paused = true;
  world.run_for(2000);
  for (const bool is_other_key : {true, false}) {
    servers[0]->storage.refused_reads = 1;  // which keeps the next read in flight
    KeyspaceWatcher& narrow = open("a", "", is_other_key ? first + 1 : first);
    ASSERT_TRUE(world.run_until([this] { return servers[0]->storage.refused_reads == 0; }));
    previous.is_paused = is_other_key;
    is_other_key ? resume(other_key) : previous.watch->resume();
    world.run_for(2000);
    EXPECT_EQ(narrow.lines.back(), "a=2");
  }
  EXPECT_EQ(other_key.lines, Lines{"b=1"});
  EXPECT_EQ(previous.lines, (Lines{"a=1 was ", "a=2 was 1"}));
}

TEST_F(KeyspaceFeedTest, AWatchFromTheCompactionRevisionHasNoPreviousValuesInIt) {
  start();
  must(ops::put("a", "1"));
  const int64_t compacted = must(ops::put("a", "2"));
  must(ops::put("a", "3"));
  must(ops::verb(Verb::compact, compacted));
  PreviousWatcher watcher;
  begin_watch(watcher, "a", compacted, kKvWithItems);
  world.run_for(100);
  EXPECT_EQ(watcher.lines, (Lines{"a=2 was ", "a=3 was 2"}));
}

TEST_F(KeyspaceFeedTest, AWatchEndsWhenItsKeyspaceIsDeleted) {
  start();
  KeyspaceWatcher& live = open("a");
  KeyspaceWatcher& paused = open("a");
  paused.is_paused = true;
  must(ops::put("a", "old"));
  ASSERT_EQ(act("keyspaces/delete", R"({"name":"k"})").status, 200U);
  world.run_for(5000);
  KeyspaceWatcher& next = open("a");
  must(ops::put("a", "new"));
  resume(paused);
  world.run_for(100);
  EXPECT_TRUE(live.end);
  EXPECT_EQ(paused.end, kNoKeyspace);
  EXPECT_EQ(paused.lines, Lines{});
  EXPECT_EQ(next.lines, Lines{"a=new"});
}

TEST_F(KeyspaceFeedTest, AnIdleWatchEndsWhenItsTokenIsRevoked) {
  add_identity("tenant", {{"__keyspace__/{k}/a/"}, {}});
  start();
  must(ops::put("b", "1"));
  sign_in("tenant");
  KeyspaceWatcher& idle = open("a/", "a0");
  sign_in("root");
  ASSERT_EQ(act("access/tokens/revoke", R"({"name":"tenant"})").status, 200U);
  world.run_for(3000);
  EXPECT_EQ(idle.end, kUnauthenticated);
}

TEST_F(KeyspaceFeedTest, ACompactionSparesAnOpenWatchThatIsAFewSecondsBehind) {
  start();
  const int64_t first = must(ops::put("a", "1"));
  PreviousWatcher behind;
  behind.is_paused = true;
  begin_watch(behind, "a", first + 1, kKvWithItems);
  KeyspaceWatcher& stalled = open("a");
  stalled.is_paused = true;
  must(ops::put("a", "2"));
  const int64_t compacted = must(ops::put("a", "3"));
  must(ops::verb(Verb::compact, compacted));
  const uint64_t history_bytes = last.status.history_bytes;
  KeyspaceWatcher& late = open("a", "", compacted - 1);
  decree.timestamp_ms += 4000;
  world.run_for(4000);
  behind.is_paused = false;
  behind.watch->resume();
  world.run_for(100);
  decree.timestamp_ms += 1000;
  world.run_for(3000);
  resume(stalled);
  world.run_for(100);
  EXPECT_EQ(behind.lines, (Lines{"a=2 was 1", "a=3 was 2"}));
  for (const KeyspaceWatcher* each : {&late, &stalled}) {
    EXPECT_EQ(each->lines, Lines{});
    EXPECT_EQ(each->compacted, compacted);
  }
  must(ops::verb(Verb::status));
  EXPECT_LT(last.status.history_bytes, history_bytes / 2);
}

TEST_F(KeyspaceFeedTest, CompactedChangesAreErasedAlthoughTheLogsTimestampsStall) {
  start();
  decree.timestamp_ms = entry().node.host->clock()->wall_ms() + 60'000;
  must(ops::put("a", std::string(1000, 'v')));
  must(ops::verb(Verb::compact, must(ops::put("b", ""))));
  EXPECT_GT(last.status.history_bytes, 1000U);
  world.run_for(3000);
  must(ops::verb(Verb::status));
  EXPECT_LT(last.status.history_bytes, 1000U);
}

// A trim erases 1,000 changes, and so a part of the revision.
TEST_F(KeyspaceFeedTest, APartlyErasedRevisionIsNotDelivered) {
  start(kKeyspaceLevel);
  KeyspaceWatcher& paused = open("", ops::kNoEnd);
  paused.is_paused = true;
  Lines keys;
  for (int i = 0; i < 1500; ++i) keys.push_back(std::to_string(i));
  ops::List puts;
  for (const std::string& key : keys) puts.push_back(ops::put(key, ""));
  ASSERT_EQ(run(ops::txn({}, puts)), KvCode::ok);
  must(ops::verb(Verb::compact, must(ops::put("a", "1"))));
  resume(paused);
  world.run_for(100);
  EXPECT_EQ(paused.end, kRevisionCompacted);
  EXPECT_EQ(paused.lines.size(), 0U);
}

TEST_F(KeyspaceFeedTest, AWatchDoesNotPassAnImport) {
  start();
  KeyspaceWatcher& paused = open("a");
  paused.is_paused = true;
  must(ops::put("a", "1"));
  must(ops::erase("a"));
  ASSERT_EQ(act("keyspaces/import", R"({"name":"k","step":"begin"})").status, 200U);
  ASSERT_EQ(act("keyspaces/import", R"({"name":"k","step":"end","revision":1})").status, 200U);
  must(ops::put("a", "2"));
  resume(paused);
  world.run_for(100);
  EXPECT_EQ(paused.end, kRevisionCompacted);
}

}  // namespace
}  // namespace grey::kv
