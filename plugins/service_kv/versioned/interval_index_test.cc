#include "versioned/interval_index.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace grey::kv {
namespace {

TEST(IntervalIndexTest, FindsWhatAScanOfAllIntervalsFinds) {
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp,cert-msc32-c): the test must be repeatable
  const auto any_key = [&random] {
    std::string key(random() % 4, '\0');
    for (char& each : key) each = "\0ab\xff"[random() % 4];
    return key;
  };
  IntervalIndex index;
  std::map<uint64_t, KeyInterval> intervals;
  uint64_t matches = 0;
  for (int step = 0; step < 3000; ++step) {
    const uint64_t number = random() % 200;
    if (const auto removed = intervals.extract(number)) {
      index.remove(&removed.mapped(), number);
    } else {
      intervals[number] = KeyInterval(view_of(any_key()), view_of(any_key()));
      index.add(&intervals[number], number);
    }
    std::vector<std::string> texts(random() % 4);
    std::ranges::generate(texts, any_key);
    std::ranges::sort(texts);
    const std::vector<std::string_view> keys(texts.begin(), texts.end());
    std::vector<uint64_t> expected;
    for (const auto& each : intervals) {
      const auto is_inside = [&each](std::string_view key) { return each.second.contains(key); };
      if (std::ranges::any_of(keys, is_inside)) expected.push_back(each.first);
    }
    std::vector<uint64_t> found = index.find(keys);
    std::ranges::sort(found);
    ASSERT_EQ(found, expected) << step;
    matches += found.size();
  }
  EXPECT_GT(matches, 3000U);
}

}  // namespace
}  // namespace grey::kv
