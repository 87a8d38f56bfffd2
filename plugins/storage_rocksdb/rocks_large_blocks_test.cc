#include "rocks_large_blocks.h"

#include <gtest/gtest.h>

#include <future>

namespace grey::rocks {
namespace {

bool scan_block(uint64_t bytes, uint64_t readahead_bytes) {
  LargeBlockGuard guard(readahead_bytes);
  LargeBlockGuard::before_read(bytes);
  return guard.has_read_large_block();
}

TEST(LargeBlockGuard, ReadAheadIsNotALargeBlock) {
  EXPECT_FALSE(scan_block(5 << 20, 4 << 20));
  EXPECT_TRUE(scan_block(5 << 20, 0));
}

TEST(LargeBlockGuard, ASecondLargeScanWaitsButCannotDeadlock) {
  LargeBlockGuard first;
  LargeBlockGuard::before_read(8 << 20);
  const auto start = std::chrono::steady_clock::now();
  EXPECT_TRUE(std::async(std::launch::async, scan_block, 8 << 20, 0).get());
  EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::seconds(1));
}

}  // namespace
}  // namespace grey::rocks
