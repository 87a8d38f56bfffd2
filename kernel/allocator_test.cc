#include "allocator.h"

#include <gtest/gtest.h>
#include <mimalloc.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

namespace greyd {
namespace {

constexpr int64_t kBudgetBytes = 64 << 20;
constexpr size_t kBlockBytes = 100'000;

int64_t resident_bytes() {
  int64_t mapped = 0;
  int64_t resident = 0;
  std::ifstream("/proc/self/statm") >> mapped >> resident;
  return resident * ::getpagesize();
}

std::vector<int64_t> allocator_options() {
  std::vector<int64_t> values(_mi_option_last);
  for (size_t i = 0; i < values.size(); ++i) values[i] = mi_option_get(static_cast<mi_option_t>(i));
  return values;
}

void expect_relief_to_end(const MemoryRelease& memory, const std::vector<int64_t>& usual_options) {
  for (int i = 0; i < 200 && allocator_options() != usual_options; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    memory.release();
  }
  EXPECT_EQ(allocator_options(), usual_options);
}

TEST(AllocatorTest, ABurstOverTheBudgetIsReturnedAndTheReliefThenEnds) {
  const std::vector<int64_t> usual = allocator_options();
  const MemoryRelease memory = configure_allocator(kBudgetBytes);
  memory.release();
  EXPECT_EQ(allocator_options(), usual);

  std::vector<std::string> burst(3 * kBudgetBytes / kBlockBytes, std::string(kBlockBytes, 'x'));
  memory.release();
  ASSERT_GT(resident_bytes(), 2 * kBudgetBytes);
  // The blocks that remain keep every segment in use.
  for (size_t i = 0; i < burst.size(); ++i) {
    if (i % 200 != 0) std::string().swap(burst[i]);
  }
  memory.release();
  EXPECT_LT(resident_bytes(), kBudgetBytes);
  expect_relief_to_end(memory, usual);
}

TEST(AllocatorTest, ABurstThatEndsBeforeTheReliefBeginsIsReturned) {
  const std::vector<int64_t> usual = allocator_options();
  const MemoryRelease memory = configure_allocator(kBudgetBytes);
  std::vector<std::string> burst(3 * kBudgetBytes / kBlockBytes, std::string(kBlockBytes, 'x'));
  ASSERT_GT(resident_bytes(), 2 * kBudgetBytes);
  burst.clear();
  std::thread(memory.release).join();
  memory.release();
  EXPECT_LT(resident_bytes(), kBudgetBytes);
  expect_relief_to_end(memory, usual);
}

}  // namespace
}  // namespace greyd
