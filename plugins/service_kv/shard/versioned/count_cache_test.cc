#include "shard/versioned/count_cache.h"

#include <gtest/gtest.h>

#include <string>

namespace grey::kv {
namespace {

constexpr int kCountedKeys = 100'000;

std::string counted_key(int number) {
  return std::to_string(1'000'000 + number);
}

TEST(CountCacheTest, AFullListingKeepsItsNewestMarkAndCoversItsWholeRange) {
  const CountCache::Listing listing{1, 1, "z"};
  for (const bool descends : {false, true}) {
    CountCache cache;
    for (int step = 0; step < 2000; ++step) {
      const int first = descends ? kCountedKeys / 2 - 10 * step : 10 * step;
      const CountCache::Mark mark{counted_key(first), kCountedKeys - first};
      cache.store(listing, {{mark.first, 0}}, mark.second);
      ASSERT_EQ(cache.find(listing, mark.first), mark) << step;
    }
    const int oldest = descends ? kCountedKeys / 2 - 100 : 100;
    const auto found = cache.find(listing, counted_key(oldest - 100));
    ASSERT_TRUE(found.has_value());
    EXPECT_LE(found->first, counted_key(oldest + 100));
  }
}

}  // namespace
}  // namespace grey::kv
