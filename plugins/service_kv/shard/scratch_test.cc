#include "shard/scratch.h"

#include <gtest/gtest.h>

#include <unordered_map>
#include <vector>

namespace grey::kv {
namespace {

TEST(ScratchTest, KeepsOnlyASmallCapacity) {
  std::vector<int> small(10);
  std::vector<int> large(10'000);
  std::unordered_map<int, int> map;
  for (int key = 0; key < 10'000; ++key) map[key] = key;

  clear_scratch(&small);
  clear_scratch(&large);
  clear_scratch(&map);

  EXPECT_TRUE(small.empty() && large.empty() && map.empty());
  EXPECT_EQ(small.capacity(), 10U);
  EXPECT_EQ(large.capacity(), 0U);
  EXPECT_LE(map.bucket_count(), kKeptScratchElements);
}

}  // namespace
}  // namespace grey::kv
