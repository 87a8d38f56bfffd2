#include "preconditions.h"

#include <gtest/gtest.h>

namespace grey::http {
namespace {

using Field = std::optional<std::string>;

// In which of the states "missing", 1, 2, ... 9 a write may find its key; "bad" if it is malformed.
std::string allowed(const Field& if_match, const Field& if_none_match) {
  const auto match = states_of_if_match(if_match);
  const auto none_match = states_of_if_none_match(if_none_match);
  if (!match || !none_match) return "bad";
  const KeyStates both = intersection(*match, *none_match);
  std::string text;
  for (uint64_t revision = 0; revision < 10; ++revision) {
    EXPECT_EQ(both.contains(revision), match->contains(revision) && none_match->contains(revision));
    if (both.contains(revision)) text += std::to_string(revision);
  }
  EXPECT_EQ(text.empty(), both.empty());
  return text;
}

TEST(Preconditions, IfMatchNeedsOneOfItsTags) {
  EXPECT_EQ(allowed({}, {}), "0123456789");
  EXPECT_EQ(allowed("*", {}), "123456789");
  EXPECT_EQ(allowed("\"7\"", {}), "7");
  EXPECT_EQ(allowed("\"7\",\"3\" ,\t\"5\"", {}), "357");
  EXPECT_EQ(allowed(", \"7\",, \"3\",", {}), "37") << "empty elements are ignored";
}

TEST(Preconditions, ABareNumberEqualsItsQuotedForm) {
  EXPECT_EQ(allowed("7", {}), "7");
  EXPECT_EQ(allowed("7,\"3\" , 5", "3"), "57");
  EXPECT_EQ(allowed({}, "7"), "012345689");
  for (const char* foreign : {"0", "07", "18446744073709551616"}) {
    EXPECT_EQ(allowed(foreign, {}), "") << foreign;
  }
}

TEST(Preconditions, WeakAndForeignTagsMatchNothingInIfMatch) {
  for (const char* tag : {"W/\"7\"", "\"x\"", "\"07\"", "\"0\"", "\"\"", "\"7,3\"", "\"-7\"",
                          "\"18446744073709551616\""}) {
    EXPECT_EQ(allowed(tag, {}), "") << tag;
  }
  EXPECT_EQ(allowed("W/\"7\", \"3\"", {}), "3");
}

TEST(Preconditions, IfNoneMatchNeedsNoneOfItsTagsAndTakesWeakOnesToo) {
  EXPECT_EQ(allowed({}, "*"), "0");
  EXPECT_EQ(allowed({}, "\"7\""), "012345689");
  EXPECT_EQ(allowed({}, "W/\"7\", \"3\""), "01245689");
  EXPECT_EQ(allowed({}, "\"x\""), "0123456789");
}

TEST(Preconditions, BothMustHold) {
  EXPECT_EQ(allowed("*", "\"7\""), "12345689");
  EXPECT_EQ(allowed("\"7\", \"3\"", "\"7\""), "3");
  EXPECT_EQ(allowed("\"7\"", "\"7\""), "");
  EXPECT_EQ(allowed("\"7\"", "*"), "");
  EXPECT_EQ(allowed("*", "*"), "");
}

TEST(Preconditions, WhatIsNoListOfTagsIsRefused) {
  for (const char* text : {"", ",", "\"7", "7\"", "\"7\" \"3\"", "\"7\"x", "*, \"7\"", "\"7\", *",
                           "w/\"7\"", "W/7", "W/", "**", "7 3", "7x", "-7", "7.0", "x"}) {
    EXPECT_EQ(allowed(text, {}), "bad") << text;
    EXPECT_EQ(allowed({}, text), "bad") << text;
  }
}

TEST(Preconditions, BecomeTheSimplestConditionOfTheService) {
  const std::tuple<KeyStates, KvCondition, uint64_t, uint64_t> cases[] = {
      {{{}, true}, KvCondition::none, 0, 0},        {{{0}, true}, KvCondition::exists, 0, 0},
      {{{0}, false}, KvCondition::missing, 0, 0},   {{{7}, false}, KvCondition::revision_is, 7, 0},
      {{{7}, true}, KvCondition::none_of, 0, 1},    {{{0, 7}, true}, KvCondition::none_of, 0, 2},
      {{{3, 7}, false}, KvCondition::one_of, 0, 2},
  };
  for (const auto& [states, condition, revision, count] : cases) {
    KvRequest request = {};
    set_condition(states, &request);
    EXPECT_EQ(request.condition, condition);
    EXPECT_EQ(request.revision, revision);
    EXPECT_EQ(request.revision_count, count);
  }
}

}  // namespace
}  // namespace grey::http
