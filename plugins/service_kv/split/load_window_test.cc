#include "split/load_window.h"

#include <gtest/gtest.h>

namespace grey::kv {
namespace {

LoadWindow window_on_link(uint64_t latency_ns, uint64_t bytes_per_second) {
  constexpr uint64_t kTimeout = 2'000'000'000;
  LoadWindow window;
  window.round_ended(0, latency_ns, kTimeout);
  for (int round = 0; round < 20; ++round) {
    const uint64_t elapsed_ns = latency_ns + window.bytes() * 1'000'000'000 / bytes_per_second;
    EXPECT_LT(elapsed_ns, kTimeout);
    window.round_ended(window.bytes(), elapsed_ns, kTimeout);
  }
  return window;
}

TEST(LoadWindowTest, GrowsToItsBoundOnADistantLinkAndRestartsAfterAFailure) {
  LoadWindow window = window_on_link(300'000'000, 100 << 20);
  EXPECT_EQ(window.bytes(), LoadWindow::kMaxBytes);
  window.round_failed();
  EXPECT_EQ(window.bytes(), LoadWindow::kMinBytes);
}

TEST(LoadWindowTest, DoesNotYieldToWritersThatWaitForIt) {
  LoadWindow window = window_on_link(1'000'000, 100 << 20);
  for (int round = 0; round < 3; ++round)
    window.round_ended(window.bytes(), 900'000'000, 2'000'000'000, true);
  EXPECT_EQ(window.bytes(), 2 * LoadWindow::kMaxBytes);
}

TEST(LoadWindowTest, StaysSmallOnANarrowLink) {
  EXPECT_LE(window_on_link(20'000'000, 1 << 20).bytes(), 2 * LoadWindow::kMinBytes);
}

}  // namespace
}  // namespace grey::kv
