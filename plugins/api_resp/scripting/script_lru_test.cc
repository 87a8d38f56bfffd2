#include "scripting/script_lru.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace grey::resp {
namespace {

constexpr uint64_t kCacheBytes = 2 << 20;

TEST(ScriptLru, EvictsTheLeastRecentlyUsedAtTheCountLimit) {
  ScriptLru scripts(kCacheBytes);
  const auto add = [&](size_t n) { scripts.add(std::make_shared<Script>(std::to_string(n))); };
  for (size_t n = 0; n < ScriptLru::kMaxCount; ++n) add(n);
  EXPECT_TRUE(scripts.find(sha1_of("0")));
  add(1);
  add(ScriptLru::kMaxCount);
  EXPECT_EQ(scripts.count(), ScriptLru::kMaxCount);
  EXPECT_TRUE(scripts.find(sha1_of("0")));
  EXPECT_TRUE(scripts.find(sha1_of("1")));
  EXPECT_FALSE(scripts.find(sha1_of("2")));
}

TEST(ScriptLru, AUseGivesOneSecondChanceAndNeverDisplacesTheNewScript) {
  ScriptLru scripts(2);
  const auto add = [&](const char* source) { scripts.add(std::make_shared<Script>(source)); };
  for (const char* source : {"a", "b", "a", "b", "c"}) add(source);
  EXPECT_FALSE(scripts.find(sha1_of("a")));
  add("d");
  EXPECT_FALSE(scripts.find(sha1_of("b")));
  EXPECT_TRUE(scripts.find(sha1_of("c")));
  EXPECT_TRUE(scripts.find(sha1_of("d")));
}

TEST(ScriptLru, ErasingFreesTheSpace) {
  ScriptLru scripts(2);
  for (const char* source : {"a", "b"}) scripts.add(std::make_shared<Script>(source));
  scripts.erase(sha1_of("b"));
  scripts.erase(sha1_of("unknown"));
  scripts.add(std::make_shared<Script>("c"));
  EXPECT_TRUE(scripts.find(sha1_of("a")));
  EXPECT_FALSE(scripts.find(sha1_of("b")));
  EXPECT_EQ(scripts.bytes(), 2U);
}

TEST(ScriptLru, EvictsAtTheByteLimit) {
  ScriptLru scripts(kCacheBytes);
  const auto add = [&](std::string source, size_t bytes) {
    source.resize(bytes);
    const auto script = std::make_shared<Script>(source);
    scripts.add(script);
    return script->sha1;
  };
  std::vector<std::string> kept = {add("oldest, but used again", kMaxScriptBytes)};
  const std::string first_half = add("first half", kMaxScriptBytes / 2);
  const std::string second_half = add("second half", kMaxScriptBytes / 2);
  for (size_t n = 2; n < kCacheBytes / kMaxScriptBytes; ++n) {
    kept.push_back(add(std::to_string(n), kMaxScriptBytes));
  }
  EXPECT_EQ(scripts.bytes(), kCacheBytes);
  EXPECT_TRUE(scripts.find(kept.front()));

  kept.push_back(add("needs the space of both halves", kMaxScriptBytes));
  EXPECT_FALSE(scripts.find(first_half));
  EXPECT_FALSE(scripts.find(second_half));
  for (const std::string& sha1 : kept) EXPECT_TRUE(scripts.find(sha1)) << sha1;
  EXPECT_EQ(scripts.bytes(), kCacheBytes);
  scripts.clear();
  EXPECT_EQ(scripts.bytes() + scripts.count(), 0U);
}

}  // namespace
}  // namespace grey::resp
