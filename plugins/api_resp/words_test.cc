#include "words.h"

#include <gtest/gtest.h>

#include <random>

#include "lifetime.h"

namespace grey::resp {
namespace {

TEST(Words, PatternsAreThoseOfRedis) {
  const std::string_view like[][2] = {
      {"*", ""},        {"*", "a"},         {"a*c", "abbc"},       {"a*c", "ac"},
      {"*b*", "abc"},   {"h?llo", "hallo"}, {"h[ae]llo", "hello"}, {"h[^e]llo", "hallo"},
      {"h[a-c]", "hb"}, {"[z-a]", "m"},     {"\\*", "*"},          {"[\\]]", "]"},
      {"a\\", "a\\"},   {"**a**", "a"},     {"*a*b*", "xxaxxbxx"}, {"", ""}};
  for (const auto& [pattern, text] : like) {
    EXPECT_TRUE(matches(pattern, text)) << pattern << " " << text;
  }
  const std::string_view unlike[][2] = {{"", "a"},
                                        {"a", ""},
                                        {"a", "ab"},
                                        {"h?llo", "hllo"},
                                        {"h[ae]llo", "hillo"},
                                        {"h[^e]llo", "hello"},
                                        {"\\*", "a"},
                                        {"*a", "ab"},
                                        {"[", "["},
                                        {"[a", "b"}};
  for (const auto& [pattern, text] : unlike) {
    EXPECT_FALSE(matches(pattern, text)) << pattern << " " << text;
  }
  EXPECT_TRUE(matches("[a-]", "_")) << "a range may end with a bracket";
  EXPECT_FALSE(matches("[\\a-c]", "b")) << "an escaped byte starts no range";
  EXPECT_EQ(literal_prefix("user:\\*1*"), "user:*1");
}

TEST(Words, ACompiledPatternMatchesTheSameTexts) {
  std::mt19937 random(1);
  const auto draw = [&](std::string_view alphabet) {
    std::string text(random() % 8, ' ');
    for (char& byte : text) byte = alphabet[random() % alphabet.size()];
    return text;
  };
  for (int i = 0; i < 20'000; ++i) {
    const std::string common(i % 2 == 0 ? 0 : random() % 248, 'c');  // crosses word boundaries
    const std::string pattern = common + draw("ab\xff***?[[]]^-\\");
    const Glob glob(pattern);
    for (int k = 0; k < 8; ++k) {
      const std::string text = common + draw("aabb\xff]-\\");
      ASSERT_EQ(glob.matches(text), matches(pattern, text)) << pattern << " " << text;
    }
  }
}

TEST(Words, MatchingTakesLinearTime) {
  const std::string text(32 << 10, 'a');
  for (const std::string& pattern :
       {"*" + std::string(254, 'a') + "b", "*[" + std::string(252, 'b') + "]*"}) {
    uint64_t steps = 0;
    EXPECT_FALSE(matches(pattern, text, &steps));
    EXPECT_LT(steps, 8 * text.size());
    EXPECT_TRUE(matches(pattern, text + "b"));
  }
}

TEST(Words, ALineIsSplitAsAShellDoes) {
  using Words = std::vector<std::string>;
  EXPECT_EQ(split_words("  set  a\t\"b c\"  "), (Words{"set", "a", "b c"}));
  EXPECT_EQ(split_words(R"("\x41\n\"" 'it\'s \n')"), (Words{"A\n\"", "it's \\n"}));
  EXPECT_EQ(split_words(R"("" "\xg1")"), (Words{"", "xg1"}));
  EXPECT_EQ(split_words(""), Words{});
  for (const char* line : {"\"a", "'a", "\"a\"b", "'a'b", "\"a\\"}) {
    EXPECT_FALSE(split_words(line)) << line;
  }
}

TEST(Words, OnlyWholeNumbersAreNumbers) {
  EXPECT_EQ(parse_whole("-9223372036854775808"), INT64_MIN);
  for (const char* text : {"", "+1", "01", "1 ", " 1", "1.0", "-0", "9223372036854775808", "x"}) {
    EXPECT_FALSE(parse_whole(text)) << text;
  }
}

TEST(Lifetimes, AreGivenInFourWays) {
  constexpr uint64_t kNow = 5'000'500;
  EXPECT_EQ(parse_lifetime("ex", "3", kNow)->ttl_ms, 3'000u);
  EXPECT_EQ(parse_lifetime("px", "3", kNow)->ttl_ms, 3u);
  EXPECT_EQ(parse_lifetime("exat", "5001", kNow)->until_ms, 5'001'000u);
  EXPECT_EQ(parse_lifetime("pxat", "5000501", kNow)->until_ms, 5'000'501u);
  EXPECT_TRUE(parse_lifetime("exat", "5000", kNow)->is_over);
  EXPECT_TRUE(parse_lifetime("ex", "0", kNow)->is_over);
  EXPECT_FALSE(parse_lifetime("ex", "9223372036854775807", kNow));
  EXPECT_TRUE(parse_lifetime("pxat", "-9223372036854775808", kNow)->is_over);
  EXPECT_FALSE(parse_lifetime("days", "1", kNow));
}

}  // namespace
}  // namespace grey::resp
