#include "grey/common/striped_mutex.h"

#include <gtest/gtest.h>

#include <future>
#include <mutex>
#include <set>
#include <thread>

namespace grey {
namespace {

TEST(Striped, SpreadsThreadsOverAllStripes) {
  Striped<int> striped;
  std::set<int*> used;
  for (size_t i = 0; i < kStripes; ++i) {
    std::thread([&] { used.insert(&striped.of_this_thread()); }).join();
  }
  EXPECT_EQ(used.size(), kStripes);
}

TEST(StripedMutex, AWriterExcludesTheReadersOfEveryStripe) {
  StripedMutex mutex;
  const auto can_read = [&] { return std::shared_lock(mutex, std::try_to_lock).owns_lock(); };
  std::unique_lock writing(mutex);
  for (size_t i = 0; i < kStripes; ++i) {
    EXPECT_FALSE(std::async(std::launch::async, can_read).get());
  }
  writing.unlock();
  for (size_t i = 0; i < kStripes; ++i) EXPECT_TRUE(std::async(std::launch::async, can_read).get());
}

TEST(StripedMutex, AWaitingWriterLetsReadersPass) {
  StripedMutex mutex;
  std::atomic<bool> written{false};
  std::shared_lock slow_reader(mutex.stripe(kStripes - 1));
  std::thread writer([&] {
    const std::lock_guard lock(mutex);
    written = true;
  });
  for (size_t i = 0; i < 10 * kStripes; ++i) {
    std::thread([&] { const std::shared_lock lock(mutex.stripe(i % (kStripes - 1))); }).join();
  }
  EXPECT_FALSE(written);
  slow_reader.unlock();
  writer.join();
}

}  // namespace
}  // namespace grey
