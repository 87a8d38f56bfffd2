#include "combined/redis_checker.h"

#include <gtest/gtest.h>

namespace grey::sim {
namespace {

struct RedisCheckerTest : ::testing::Test {
  RedisCheckerTest() {
    uint64_t revision = 0;
    for (const char* value : {"old", "new", "twice", "twice"}) {
      log.append({{KvEventType::put, "key", ++revision, value}});
    }
    log.append({.event = {KvEventType::put, "key", ++revision, "locked"}, .txn = "1"});
  }
  std::string check(const RedisWrite& write) const {
    return check_redis_history({{write}, {}}, log);
  }

  static constexpr auto kAcknowledged = RedisWrite::Outcome::acknowledged;
  ChangeLog log;
};

TEST_F(RedisCheckerTest, AcceptsPermittedOutcomes) {
  EXPECT_EQ(check({.value = "new", .outcome = kAcknowledged, .watched = true, .after = "old"}), "");
  EXPECT_EQ(check({.value = "absorbed", .outcome = kAcknowledged}), "");
  EXPECT_EQ(check({.value = "unknown", .watched = true}), "");
  EXPECT_EQ(check({.value = "locked", .may_lock = true}), "");
  EXPECT_EQ(check_redis_history({{}, {RedisRead{"new", "old"}}}, log), "");
}

TEST_F(RedisCheckerTest, ReportsEachViolation) {
  EXPECT_TRUE(check({"absorbed", kAcknowledged, true}).ends_with("hidden from watchers"));
  EXPECT_TRUE(
      check({.value = "half", .watched = true, .partner = "old"}).ends_with("its transaction"));
  EXPECT_TRUE(check({"twice"}).ends_with("applied twice"));
  EXPECT_TRUE(check({"old", RedisWrite::Outcome::refused}).ends_with("refused and applied"));
  EXPECT_TRUE(check({"locked"}).ends_with("cross-shard transaction"));
  EXPECT_TRUE(check({.value = "old", .after = "new"}).ends_with("overtook new"));
  EXPECT_TRUE(
      check_redis_history({{}, {RedisRead{"old", "new"}}}, log).starts_with("not linearizable"));
  const RedisHistory dirty{{RedisWrite{"dirty", RedisWrite::Outcome::refused}},
                           {RedisRead{"dirty", ""}}};
  EXPECT_TRUE(check_redis_history(dirty, log).ends_with("refused write dirty"));
}

}  // namespace
}  // namespace grey::sim
