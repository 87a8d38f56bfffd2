#include "notifications/notification_channels.h"

#include <gtest/gtest.h>

#include "databases.h"

namespace grey::resp {
namespace {

NotificationFlags flags_from(std::string_view text) {
  std::string error;
  const auto flags = NotificationFlags::parse(text, &error);
  EXPECT_TRUE(flags) << error;
  return flags.value_or(NotificationFlags());
}

// A prefix ends in "...".
std::string watched_by(Topic topic, std::string_view name, std::string_view flags = "KEA") {
  const auto keys = keys_to_watch(flags_from(flags), topic, name);
  return keys ? keys->key + (keys->is_prefix ? "..." : "") : "none";
}

std::string messages_for(KvEventType type, std::string_view key, std::string_view flags = "KEA") {
  std::string text;
  for (const auto& [channel, message] : notifications_of(flags_from(flags), type, key)) {
    text.append(channel).append(" ").append(message).append(";");
  }
  return text;
}

TEST(NotificationFlagsTest, AreReportedInTheOrderOfRedis) {
  EXPECT_EQ(flags_from("").text(), "");
  EXPECT_EQ(flags_from("EKA").text(), "AKE");
  EXPECT_EQ(flags_from("Exx$hg").text(), "g$hxE");
  EXPECT_EQ(flags_from("Kg$lshzxetd").text(), "AK");
}

TEST(NotificationFlagsTest, EventsThatWatchesCannotReportAreRejected) {
  for (const std::string_view text : {"KEm", "KEn", "KEq", "kea", "K A"}) {
    std::string error;
    EXPECT_FALSE(NotificationFlags::parse(text, &error)) << text;
    EXPECT_NE(error, "");
  }
}

TEST(NotificationFlagsTest, ARequestIsSatisfiedOnlyIfAllItsNotificationsAreSent) {
  EXPECT_TRUE(flags_from("KEA").satisfies(flags_from("Egx")));
  EXPECT_TRUE(flags_from("KEg$x").satisfies(flags_from("KEA")));
  EXPECT_TRUE(flags_from("").satisfies(flags_from("")));
  EXPECT_FALSE(flags_from("Ex").satisfies(flags_from("Egx")));
  EXPECT_FALSE(flags_from("EA").satisfies(flags_from("Kx")));
  EXPECT_FALSE(flags_from("").satisfies(flags_from("Eh")));
  EXPECT_FALSE(flags_from("KEA").satisfies(flags_from("")));
  EXPECT_FALSE(flags_from("KEA").satisfies(flags_from("KE")));
}

TEST(NotificationChannelsTest, AChannelNeedsOneKeyOrOneDatabase) {
  EXPECT_EQ(watched_by(Topic::channel, "__keyspace@0__:a*"), "a*");
  EXPECT_EQ(watched_by(Topic::channel, "__keyspace@15__:a"), "__db15__/a");
  EXPECT_EQ(watched_by(Topic::channel, "__keyevent@0__:set"), "...");
  EXPECT_EQ(watched_by(Topic::channel, "__keyevent@1__:expired"), "__db1__/...");
  for (const char* name :
       {"news", "__keyspace@0__:", "__keyspace@1__:", "__keyspace@16__:a", "__keyspace@01__:a",
        "__keyspace@0__:__db1__/a", "__keyevent@0__:hset"}) {
    EXPECT_EQ(watched_by(Topic::channel, name), "none") << name;
  }
}

TEST(NotificationChannelsTest, APatternNeedsItsLiteralPrefix) {
  EXPECT_EQ(watched_by(Topic::pattern, "__keyspace@0__:user:*:name"), "user:...");
  EXPECT_EQ(watched_by(Topic::pattern, "__keyspace@2__:a\\*"), "__db2__/a*");
  EXPECT_EQ(watched_by(Topic::pattern, "__key?????@2__:a?"), "__db2__/a...");
  EXPECT_EQ(watched_by(Topic::pattern, "__keyspace@[12]__:a"), "__db...");
  EXPECT_EQ(watched_by(Topic::pattern, "__keyevent@3__:*"), "__db3__/...");
  EXPECT_EQ(watched_by(Topic::pattern, "__keyspace@*__:a"), "...");
  EXPECT_EQ(watched_by(Topic::pattern, "*"), "...");
  for (const char* name : {"", "news*", "__keyspace@0", "__keyevent@*__:h*", "__keyspace@[a-z]*"}) {
    EXPECT_EQ(watched_by(Topic::pattern, name), "none") << name;
  }
}

TEST(NotificationChannelsTest, DisabledNotificationsNeedNoWatch) {
  EXPECT_EQ(watched_by(Topic::pattern, "*", ""), "none");
  EXPECT_EQ(watched_by(Topic::channel, "__keyspace@0__:a", "EA"), "none");
  EXPECT_EQ(watched_by(Topic::channel, "__keyevent@0__:set", "KA"), "none");
  EXPECT_EQ(watched_by(Topic::channel, "__keyevent@0__:set", "KEgx"), "none");
}

TEST(NotificationChannelsTest, APatternWatchesEveryKeyWhoseMessageItMatches) {
  const NotificationFlags flags = flags_from("KEA");
  const auto check = [flags](const std::string& pattern, const std::string& key) {
    const auto keys = keys_to_watch(flags, Topic::pattern, pattern);
    const bool is_watched =
        keys && (keys->is_prefix ? key.starts_with(keys->key) : key == keys->key);
    for (const auto& message : notifications_of(flags, KvEventType::put, key)) {
      EXPECT_TRUE(is_watched || !selects_channel(Topic::pattern, pattern, message.channel))
          << pattern << " misses " << key;
    }
  };
  for (const std::string stem :
       {"*", "__key*@", "__keyspace@", "__keyevent@", "_\\_key[se]????@"}) {
    for (const char* label : {"0__:", "1__:", "1*", "?__:", "1?__:", "[^0]__:", "*__:"}) {
      for (const char* rest : {"", "*", "a", "a*", "?b", "s[e]t", "a\\", "a[", "__db*"}) {
        for (const uint32_t database : {0U, 1U, 2U, 12U}) {
          for (const char* key : {"a", "ab", "b__:a", "set", "a\\", "a[", "__db"}) {
            check(stem + label + rest, database_prefix(database) + key);
          }
        }
      }
    }
  }
}

TEST(NotificationChannelsTest, AChangeBelongsToOneDatabase) {
  EXPECT_EQ(messages_for(KvEventType::put, "a"), "__keyspace@0__:a set;__keyevent@0__:set a;");
  EXPECT_EQ(messages_for(KvEventType::erase, "__db12__/a", "Kg"), "__keyspace@12__:a del;");
  EXPECT_EQ(messages_for(KvEventType::expired, "__db16__/a", "Ex"),
            "__keyevent@0__:expired __db16__/a;");
  EXPECT_EQ(messages_for(KvEventType::put, "__db1__/"), "");
  EXPECT_EQ(messages_for(KvEventType::put, "a", "KEgx"), "");
}

}  // namespace
}  // namespace grey::resp
