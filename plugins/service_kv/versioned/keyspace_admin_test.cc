// The import that replaces a keyspace.
#include <boost/json.hpp>

#include "grey/common/base64.h"
#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

struct KeyspaceRestoreTest : KeyspaceFixture {
  // Returns the HTTP status. A success leaves its document in `keyspace`.
  uint32_t send(const char* action, boost::json::object fields) {
    fields["name"] = "k";
    const JsonAnswer answer = act(action, boost::json::serialize(fields));
    if (answer.status == 200) keyspace = answer.document;
    return answer.status;
  }
  uint32_t step(const char* name, int64_t compacted) {
    return send("keyspaces/import",
                {{"step", name}, {"compacted_revision", compacted}, {"revision", 5}});
  }
  // Returns what identifies the import.
  int64_t clear(int64_t compacted) {
    EXPECT_EQ(step("clear", compacted), 200U);
    EXPECT_FALSE(keyspace.contains("next"));
    return keyspace.at("compacted_revision").as_int64();
  }
  uint32_t import(int64_t compacted, const std::string& key, int64_t lease = 0) {
    boost::json::object fields{{"compacted_revision", compacted}};
    fields["items"].emplace_array().push_back({{"key", to_base64(key)},
                                               {"value", to_base64("old")},
                                               {"create_revision", 2},
                                               {"mod_revision", 3},
                                               {"version", 2},
                                               {"lease", lease}});
    if (lease != 0) fields["leases"].emplace_array().push_back({{"id", lease}, {"ttl_s", 60}});
    return send("keyspaces/items", fields);
  }

  boost::json::object keyspace;
};

TEST_F(KeyspaceRestoreTest, ReplacesKeysAndLeasesAndServesNothingMeanwhile) {
  start();
  for (const int64_t lease : {7, 8}) must(ops::verb(ops::Verb::grant, 600'000, lease));
  std::vector<std::string> keys(2500);
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = "key" + std::to_string(i);
  ops::List puts;
  for (const std::string& key : keys) puts.push_back(ops::put(key, "new", 7));
  ASSERT_EQ(run(ops::txn({}, puts)), KvCode::ok);
  const int64_t seen = last.status.revision;

  const int64_t own = clear(0);
  EXPECT_EQ(run(ops::range("key1")), KvCode::starting);
  EXPECT_EQ(import(own, "key1", 7), 200U);
  EXPECT_EQ(run(ops::put("key1", "lost")), KvCode::starting);
  ASSERT_EQ(step("end", own), 200U);

  EXPECT_EQ(all_items(), Lines{"key1=old"});
  EXPECT_GT(last.status.compacted, seen + 1);
  EXPECT_EQ(last.status.keys, 1U);
  EXPECT_EQ(last.status.bytes, 7U);
  EXPECT_EQ(run(ops::verb(ops::Verb::keep_alive, 0, 8)), kNoKeyspaceLease);
  must(ops::verb(ops::Verb::keep_alive, 0, 7));
  EXPECT_EQ(last.results.at(0).ttl_ms, 60'000U);
  decree.timestamp_ms += 5000;  // younger changes are spared
  world.run_for(5000);
  must(ops::verb(ops::Verb::status));
  EXPECT_EQ(last.status.history_bytes, 0U);
}

TEST_F(KeyspaceRestoreTest, AWatchThatWasPausedThroughoutIsCompacted) {
  start();
  KeyspaceWatcher watcher;
  watch(&watcher, "a", "");
  watcher.is_paused = true;
  must(ops::put("a", "new"));
  world.run_for(500);
  ASSERT_EQ(step("end", clear(0)), 200U);
  watcher.is_paused = false;
  watcher.watch->resume();
  ASSERT_TRUE(world.run_until([&] { return watcher.end.has_value(); }));
  EXPECT_EQ(watcher.end, kRevisionCompacted);
  EXPECT_EQ(watcher.lines, Lines{});
}

TEST_F(KeyspaceRestoreTest, LateStepsOfAnEarlierAttemptAreRefused) {
  start();
  const int64_t first = clear(0);
  EXPECT_EQ(import(first, "first"), 200U);
  const int64_t second = clear(first);
  EXPECT_EQ(import(second, "second"), 200U);
  EXPECT_EQ(import(first, "late"), 409U);
  EXPECT_EQ(step("clear", first), 409U);
  EXPECT_EQ(step("end", first), 409U);
  EXPECT_EQ(step("end", second), 200U);
  for (const int64_t late : {int64_t{0}, first, second}) EXPECT_EQ(step("clear", late), 409U);
  EXPECT_EQ(all_items(), Lines{"second=old"});
}

TEST_F(KeyspaceRestoreTest, ChecksTheLargestSizes) {
  start();
  const auto check = [this](const char* name, int64_t size) {
    return send("keyspaces/import", {{"step", "check"}, {name, size}});
  };
  for (const char* name : {"key_bytes", "value_bytes", "batch_bytes", "leases"}) {
    EXPECT_EQ(check(name, 100), 200U) << name;
    EXPECT_EQ(check(name, int64_t{1} << 40), 409U) << name;
  }
}

TEST_F(KeyspaceRestoreTest, NeedsFeatureLevel5) {
  start(kKeyspaceLevel);
  must(ops::put("a", "1"));
  EXPECT_EQ(step("clear", 0), 501U);
  EXPECT_EQ(all_items(), Lines{"a=1"});
}

}  // namespace
}  // namespace grey::kv
