#include "scripting/script_lru.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace grey::resp {
namespace {

TEST(ScriptLru, EvictsTheLeastRecentlyUsedAtTheCountLimit) {
  ScriptLru scripts;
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

TEST(ScriptLru, EvictsAtTheByteLimit) {
  ScriptLru scripts;
  const auto add = [&](std::string source, size_t bytes) {
    source.resize(bytes);
    const auto script = std::make_shared<Script>(source);
    scripts.add(script);
    return script->sha1;
  };
  std::vector<std::string> kept = {add("oldest, but used again", kMaxScriptBytes)};
  const std::string first_half = add("first half", kMaxScriptBytes / 2);
  const std::string second_half = add("second half", kMaxScriptBytes / 2);
  for (size_t n = 2; n < ScriptLru::kMaxBytes / kMaxScriptBytes; ++n) {
    kept.push_back(add(std::to_string(n), kMaxScriptBytes));
  }
  EXPECT_EQ(scripts.bytes(), ScriptLru::kMaxBytes);
  EXPECT_TRUE(scripts.find(kept.front()));

  kept.push_back(add("needs the space of both halves", kMaxScriptBytes));
  EXPECT_FALSE(scripts.find(first_half));
  EXPECT_FALSE(scripts.find(second_half));
  for (const std::string& sha1 : kept) EXPECT_TRUE(scripts.find(sha1)) << sha1;
  EXPECT_EQ(scripts.bytes(), ScriptLru::kMaxBytes);
  scripts.clear();
  EXPECT_EQ(scripts.bytes() + scripts.count(), 0U);
}

}  // namespace
}  // namespace grey::resp
