#include "access/call_window.h"

#include <gtest/gtest.h>

#include <deque>

namespace grey::kv {
namespace {

struct CallWindowTest : ::testing::Test {
  using Ending = CallWindow::Ending;

  struct Call final : CallWindow::Call {
    explicit Call(CallWindowTest* owner) : test(owner) {}
    void entered(Ending previous) override {
      test->running.push_back(this);
      test->last_ending = previous;
    }
    CallWindowTest* test;
  };

  void submit(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      Call* call = &calls.emplace_back(this);
      if (window.try_enter(call)) running.push_back(call);
    }
  }
  // Ends all that are running, and returns how many run then.
  size_t end_round(Ending ending) {
    for (Call* call : std::exchange(running, {})) window.leave(call, ending);
    return running.size();
  }

  CallWindow window;
  std::deque<Call> calls;
  std::deque<Call*> running;
  Ending last_ending = Ending::prompt;
};

TEST_F(CallWindowTest, DoublesWithEachPromptRoundAndKeepsTheOrder) {
  submit(100);
  ASSERT_EQ(running.size(), 1U);
  for (const size_t expected : {2, 4, 8, 16}) ASSERT_EQ(end_round(Ending::prompt), expected);
  EXPECT_EQ(running.front(), &calls[15]);
  EXPECT_EQ(running.back(), &calls[30]);
  EXPECT_EQ(end_round(Ending::slow), 1U);
}

TEST_F(CallWindowTest, LargeCallsMakeWayForSmallOnesUpToALimit) {
  submit(100);
  for (size_t i = 0; i < running.size(); ++i) {
    window.mark_large(running[i]);
    window.mark_large(running[i]);
  }
  ASSERT_EQ(running.size(), CallWindow::kMaxLargeCalls);
  EXPECT_EQ(end_round(Ending::prompt), 1U);
  EXPECT_EQ(last_ending, Ending::large);
}

TEST_F(CallWindowTest, AFixedWindowKeepsItsSize) {
  window = CallWindow(4);
  submit(100);
  EXPECT_EQ(end_round(Ending::prompt), 4U);
  EXPECT_EQ(end_round(Ending::slow), 4U);
}

TEST_F(CallWindowTest, EveryCallGetsItsTurnDuringAnOutage) {
  submit(3);
  EXPECT_EQ(end_round(Ending::unavailable), 1U);
  EXPECT_EQ(last_ending, Ending::unavailable);
  EXPECT_EQ(end_round(Ending::unavailable), 1U);
  EXPECT_EQ(end_round(Ending::unavailable), 0U);
  submit(1);
  EXPECT_EQ(running.size(), 1U);
}

}  // namespace
}  // namespace grey::kv
