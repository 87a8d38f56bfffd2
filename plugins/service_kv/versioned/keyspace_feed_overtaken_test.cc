// Watches from a revision that Grey has compacted, on a node that does not lead the keyspace.
#include <deque>

#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

struct OvertakenWatchTest : KeyspaceFixture {
  void TearDown() override {
    watchers.clear();
    KeyspaceFixture::TearDown();
  }
  void begin(uint32_t level = kKeyspaceExtensionsLevel) {
    settings["keyspace_history"] = "4096";
    start(level);
    must(ops::put("gone/old", "1"));
    from = must(ops::put("idle", "1")) + 1;
  }
  // Writes and deletes other keys until all earlier changes are erased.
  void compact_automatically() {
    const int64_t revision = must(ops::verb(ops::Verb::status));
    const std::string value(1000, 'v');
    while (last.status.compacted <= revision + 1) {
      must(ops::put("busy", value));
      must(ops::erase("busy"));
    }
  }
  // Returns once it has ended or caught up.
  KeyspaceWatcher& resume(std::string_view key, std::string_view end = "") {
    KeyspaceWatcher& watcher = watchers.emplace_back();
    watch(&watcher, key, end, from);
    EXPECT_TRUE(world.run_until([&] { return watcher.end || watcher.watch->progress() != 0; }));
    return watcher;
  }

  int64_t from = 0;
  std::deque<KeyspaceWatcher> watchers;
};

TEST_F(OvertakenWatchTest, AWatchThatHasMissedNothingContinues) {
  begin();
  compact_automatically();
  must(ops::put("idle", "2"));
  const KeyspaceWatcher& key = resume("idle");
  const KeyspaceWatcher& range = resume("c", ops::kNoEnd);
  must(ops::put("idle", "3"));
  ASSERT_TRUE(world.run_until([&] { return key.lines.size() == 2 && range.lines.size() == 2; }));
  EXPECT_EQ(key.lines, (Lines{"idle=2", "idle=3"}));
  EXPECT_EQ(range.lines, key.lines);
}

TEST_F(OvertakenWatchTest, EveryKindOfErasedChangeEndsAWatch) {
  begin();
  must(ops::put("unwatched", "1"));
  must(ops::put("put", "1"));
  must(ops::put("replaced", "1"));
  must(ops::erase("gone/old"));
  must(ops::put("brief", "1"));
  must(ops::erase("brief"));
  compact_automatically();
  must(ops::put("replaced", "2"));
  for (const char* key : {"put", "replaced", "gone/old", "brief"}) {
    EXPECT_EQ(resume(key).end, kRevisionCompacted) << key;
  }
  EXPECT_EQ(resume("gone/", "gone0").end, kRevisionCompacted);
  EXPECT_EQ(resume("idle").end, std::nullopt);
}

TEST_F(OvertakenWatchTest, AWatchFromTheRevisionOfAPutGetsThatPut) {
  begin();
  --from;
  compact_automatically();
  const KeyspaceWatcher& before = resume("idle");
  must(ops::put("idle", "2"));
  const KeyspaceWatcher& after = resume("idle");
  ASSERT_TRUE(world.run_until([&] { return before.lines.size() + after.lines.size() == 4; }));
  EXPECT_EQ(before.lines, (Lines{"idle=1", "idle=2"}));
  EXPECT_EQ(after.lines, before.lines);
}

TEST_F(OvertakenWatchTest, SeveralPutsAtTheFirstRevisionEndAWatch) {
  begin();
  ASSERT_EQ(run(ops::txn({}, {ops::put("x/2", "1"), ops::put("x/1", "1")})), KvCode::ok);
  compact_automatically();
  EXPECT_EQ(resume("x/", "x0").end, kRevisionCompacted);
  EXPECT_EQ(resume("x/1").lines, (Lines{"x/1=1"}));
}

TEST_F(OvertakenWatchTest, AKeyThatOneRevisionCreatesAndDeletesIsNotSkipped) {
  begin();
  compact_automatically();
  ASSERT_EQ(run(ops::txn({}, {ops::put("x", "1"), ops::erase("x", ops::kNoEnd)})), KvCode::ok);
  EXPECT_EQ(resume("x").lines, (Lines{"x=1", "x="}));
}

TEST_F(OvertakenWatchTest, AClientsCompactionEndsAWatchAsInEtcd) {
  begin();
  compact_automatically();
  const int64_t compacted = must(ops::put("other", "1"));
  must(ops::verb(ops::Verb::compact, compacted));
  EXPECT_EQ(resume("idle").compacted, compacted);
  compact_automatically();
  EXPECT_EQ(resume("idle").end, kRevisionCompacted);
  from = compacted;
  EXPECT_EQ(resume("idle").end, std::nullopt);
}

TEST_F(OvertakenWatchTest, MoreWatchesThanChecksAllContinue) {
  begin();
  compact_automatically();
  for (int i = 0; i < 30; ++i) {
    const KvVersionedWatchRequest request{
        sizeof(request), 0, view_of("k"), view_of("idle"), {}, from, 0};
    KeyspaceWatcher& watcher = watchers.emplace_back();
    watcher.watch = Ref<KvVersionedWatch>::adopt(
        query_interface<KvVersioned>(caller.get())->watch(entry().loop(), &request, &watcher));
  }
  must(ops::put("idle", "2"));
  EXPECT_TRUE(world.run_until([this] {
    return std::ranges::all_of(watchers,
                               [](const auto& each) { return each.lines == Lines{"idle=2"}; });
  }));
}

TEST_F(OvertakenWatchTest, Level5KeepsItsLimitsAndEndsTheWatch) {
  begin(kKeyspaceLimitsLevel);
  compact_automatically();
  EXPECT_EQ(resume("idle").end, kRevisionCompacted);
  EXPECT_EQ(run(ops::verb(ops::Verb::grant, kMaxVersionedLeaseTtlMs + 1)), KvCode::bad_request);
  const std::string value(kMaxVersionedValueBytes + 1, 'v');
  EXPECT_EQ(run(ops::put("large", value)), KvCode::too_large);
}

}  // namespace
}  // namespace grey::kv
