#include "versioned/history_limit.h"

#include "layout/quota_limits.h"
#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr char kRoot[] = "__keyspace__/{k}";

TEST(HistoryLimitTest, TheDefaultFollowsTheDiskAndTheQuota) {
  ControlState control;
  control.cluster.level = kKeyspaceLimitsLevel;
  HistoryLimit limit;
  EXPECT_EQ(limit.of(control, kRoot), 0U);
  limit.set_disk(900 * kMiB, 100 * kMiB);
  EXPECT_EQ(limit.of(control, kRoot), 100 * kMiB);
  limit.set_disk(200 * kMiB, 800 * kMiB);
  EXPECT_EQ(limit.of(control, kRoot), 50 * kMiB);
  control.others[quota_record_key("__keyspace__/{k}/part")] = "1";
  EXPECT_EQ(limit.of(control, kRoot), 50 * kMiB);
  control.others[quota_record_key("__keyspace__/{k}/")] = std::to_string(10 * kMiB);
  EXPECT_EQ(limit.of(control, kRoot), 40 * kMiB);
  EXPECT_EQ(limit.of(control, "__keyspace__/{other}"), 50 * kMiB);
  limit.set_disk(0, 800 * kMiB);
  EXPECT_EQ(limit.of(control, kRoot), 4 * kMiB);
}

TEST(HistoryLimitTest, AConfiguredLimitAppliesFromItsFeatureLevel) {
  ControlState control;
  control.cluster.level = kKeyspaceLevel;
  HistoryLimit limit;
  limit.configure(1024);
  EXPECT_EQ(limit.of(control, kRoot), 0U);
  control.cluster.level = kKeyspaceLimitsLevel;
  EXPECT_EQ(limit.of(control, kRoot), 1024U);
}

using LimitedHistoryTest = KeyspaceFixture;

TEST_F(LimitedHistoryTest, EveryRevisionIsEitherExactOrCompacted) {
  settings["keyspace_history"] = "4096";
  start();
  std::map<int64_t, Lines> expected;
  for (int i = 0; i < 40; ++i) {
    const std::string value = std::to_string(i);
    ASSERT_EQ(run(ops::txn({}, {ops::put("a", value), ops::put("b", value),
                                i % 3 == 0 ? ops::erase("c") : ops::put("c", value)})),
              KvCode::ok);
    Lines& items = expected[last.status.revision] = {"a=" + value, "b=" + value, "c=" + value};
    if (i % 3 == 0) items.pop_back();
    const int64_t compacted = last.status.compacted;
    if (!expected.contains(compacted - 1)) continue;
    EXPECT_EQ(all_items(compacted), expected[compacted]);
    EXPECT_EQ(run(ops::range("a", "", compacted - 1)), kRevisionCompacted);
  }
  EXPECT_GT(last.status.compacted, expected.begin()->first + 20);
  world.run_for(3000);
  EXPECT_GT(
      servers[0]->node.host->metrics[R"(grey_kv_keyspace_early_compactions_total{keyspace="k"})"],
      0);
}

TEST_F(LimitedHistoryTest, AWatchBehindTheLimitEndsAsCompacted) {
  settings["keyspace_history"] = "4096";
  start();
  const int64_t first = must(ops::put("a", "first"));
  KeyspaceWatcher paused;
  paused.is_paused = true;
  watch(&paused, "a", "");
  for (int i = 0; i < 60; ++i) must(ops::put("a", std::to_string(i)));
  const KvKeyspaceStatus status = last.status;
  KeyspaceWatcher behind;
  KeyspaceWatcher oldest;
  watch(&behind, "a", "", first);
  watch(&oldest, "a", "", status.compacted);
  paused.is_paused = false;
  paused.watch->resume();
  world.run_for(100);
  EXPECT_EQ(behind.end, kRevisionCompacted);
  EXPECT_EQ(behind.compacted, status.compacted);
  EXPECT_EQ(paused.end, kRevisionCompacted);
  EXPECT_EQ(paused.lines, Lines{});
  EXPECT_FALSE(oldest.end);
  EXPECT_EQ(std::ssize(oldest.lines), status.revision - status.compacted + 1);
}

TEST_F(LimitedHistoryTest, ANewQuotaShrinksTheHistoryWithoutAWrite) {
  start();
  const std::string value(1 << 20, 'v');
  for (int i = 0; i < 4; ++i) must(ops::put("a", value));
  ASSERT_GT(last.status.history_bytes, 6 * kMiB);
  ASSERT_EQ(act("quotas/set", R"({"prefix":"","bytes":1000})").status, 200U);
  world.run_for(5000);
  must(ops::verb(ops::Verb::status));
  EXPECT_LE(last.status.history_bytes, 4 * kMiB);
}

}  // namespace
}  // namespace grey::kv
