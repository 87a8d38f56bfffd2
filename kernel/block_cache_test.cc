#include "block_cache.h"

#include <gtest/gtest.h>

#include <cstddef>

namespace greyd {
namespace {

TEST(BlockCache, ReturnsTheLastBlockOfASizeFirst) {
  BlockCache cache;
  std::max_align_t blocks[2];
  for (auto& block : blocks) ASSERT_TRUE(cache.keep(&block, 160));
  EXPECT_EQ(cache.take(128), nullptr);
  EXPECT_EQ(cache.take(129), &blocks[1]);
  EXPECT_EQ(cache.take(160), &blocks[0]);
  EXPECT_EQ(cache.take(160), nullptr);
}

TEST(BlockCache, NeverReturnsABlockThatIsTooSmall) {
  constexpr size_t kLimit = 2 * BlockCache::kMaxBlockBytes;
  for (size_t usable = 0; usable <= kLimit; ++usable) {
    BlockCache cache;
    std::max_align_t block;
    if (!cache.keep(&block, usable)) continue;
    for (size_t bytes = usable + 1; bytes <= kLimit; ++bytes) ASSERT_EQ(cache.take(bytes), nullptr);
    EXPECT_EQ(cache.take(usable), &block);
  }
}

TEST(BlockCache, IsBoundedAndCanBeDrained) {
  BlockCache cache;
  EXPECT_FALSE(cache.keep(nullptr, 0));
  std::max_align_t blocks[BlockCache::kBlocksPerSize], extra;
  for (auto& block : blocks) ASSERT_TRUE(cache.keep(&block, 16));
  EXPECT_FALSE(cache.keep(&extra, 16));
  EXPECT_TRUE(cache.keep(&extra, BlockCache::kMaxBlockBytes));
  int freed = 0;
  cache.drain([&freed](void* /*block*/) { ++freed; });
  EXPECT_EQ(freed, BlockCache::kBlocksPerSize + 1);
  EXPECT_TRUE(cache.keep(&extra, 16));
}

}  // namespace
}  // namespace greyd
