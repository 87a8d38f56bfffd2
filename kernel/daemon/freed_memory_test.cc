#include "daemon/freed_memory.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <thread>

namespace greyd {
namespace {

std::mutex mutex;
std::map<std::thread::id, int> calls;
LoopGroup* loops = nullptr;

TEST(FreedMemory, IsGivenBackByEachLoopAgainAndAgain) {
  LoopGroup group(3);
  loops = &group;
  const auto release = [] {
    const std::lock_guard lock(mutex);
    ++calls[std::this_thread::get_id()];
    const bool all =
        std::all_of(calls.begin(), calls.end(), [](const auto& of) { return of.second > 1; });
    if (calls.size() == 3 && all) loops->stop();
  };
  FreedMemory memory(&group, {release, 1'000'000});
  memory.start();
  group.run();
  EXPECT_EQ(calls.size(), 3u);
}

}  // namespace
}  // namespace greyd
