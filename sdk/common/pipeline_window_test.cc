#include "pipeline_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "testing_loop.h"

namespace grey {
namespace {

constexpr uint32_t kDepth = 128;
constexpr uint64_t kStepNs = 10'000'000;

// A connection that starts as many requests as it may.
struct Sender final : Task {
  Sender(PipelineWindow* its_window, uint32_t its_depth) : window(its_window), depth(its_depth) {}
  void run() noexcept override {
    while (client.requests < depth && window->admits(&client, client.requests, this)) {
      window->set_requests(&client, client.requests + 1);
      ++started;
    }
  }

  PipelineWindow* window;
  uint32_t depth;
  uint32_t started = 0;
  PipelineWindow::Client client;
};

struct PipelineWindowTest : testing::Test {
  PipelineWindowTest() {
    for (int i = 0; i < 64; ++i) senders.emplace_back(&window, kDepth);
  }
  void replace_requests(Sender& sender) {
    window.set_requests(&sender.client, 0);
    sender.run();
  }
  // Each request takes one step. Returns how many are in flight at the end.
  uint32_t run_steps(int count) {
    for (int i = 0; i < count; ++i) {
      replace_requests(interactive);
      for (Sender& sender : senders) replace_requests(sender);
      loop->advance(kStepNs);
    }
    uint32_t total = 0;
    for (const Sender& sender : senders) total += sender.client.requests;
    return total;
  }
  uint32_t run_lagging() {
    loop->load->lag = 2 * kStepNs;
    return run_steps(300);
  }

  Ref<ManualLoop> loop = make_ref<ManualLoop>();
  PipelineWindow window{loop.get()};
  Sender interactive{&window, 1};
  std::deque<Sender> senders;
};

TEST_F(PipelineWindowTest, PipelinesGetEqualShares) {
  run_steps(100);
  for (const Sender& sender : senders) EXPECT_EQ(sender.client.requests, 64U);
}

TEST_F(PipelineWindowTest, ShrinksOnlyWhileAnInteractiveClientSuffersLag) {
  EXPECT_LT(run_lagging(), PipelineWindow::kMinRequests + kDepth);
  EXPECT_EQ(interactive.started, 300U);
  loop->load->lag = 0;
  EXPECT_EQ(run_steps(300), PipelineWindow::kMaxRequests);
  run_lagging();
  interactive.depth = 0;
  EXPECT_EQ(run_lagging(), PipelineWindow::kMaxRequests);
}

TEST_F(PipelineWindowTest, TurnsAreFairAndAShortPipelineGoesFirst) {
  run_lagging();
  for (Sender& sender : senders) sender.started = 0;
  run_steps(640);
  for (const Sender& sender : senders) EXPECT_NEAR(sender.started, 20 * kDepth, 2 * kDepth);
  const Sender& newcomer = senders.emplace_back(&window, 3);
  run_steps(1);
  EXPECT_EQ(newcomer.started, 3U);
}

TEST_F(PipelineWindowTest, StuckRequestsDoNotBlockOtherPipelines) {
  run_lagging();
  for (int i = 0; i < 300; ++i) {
    replace_requests(interactive);
    loop->advance(kStepNs);
  }
  for (const Sender& sender : senders) EXPECT_GT(sender.client.requests, 0U);
}

TEST_F(PipelineWindowTest, AClientThatLeavesTheQueueGetsNoTurn) {
  run_lagging();
  Sender gone(&window, kDepth);
  gone.run();
  window.leave_queue(&gone.client);
  run_steps(100);
  EXPECT_EQ(gone.started, 1U);
}

TEST_F(PipelineWindowTest, OverloadNeedsManyPipelinesAndABusyLoopForSeconds) {
  const auto is_overloaded_after = [this](int seconds) {
    for (int i = 0; i < 2 * seconds; ++i) {
      window.is_overloaded();
      run_steps(50);
    }
    return window.is_overloaded();
  };
  EXPECT_FALSE(is_overloaded_after(5));
  loop->load->busy = 100;
  EXPECT_FALSE(is_overloaded_after(3));
  run_steps(200);
  EXPECT_FALSE(is_overloaded_after(3));
  EXPECT_TRUE(is_overloaded_after(2));
  for (size_t i = PipelineWindow::kOverloadPipelines - 1; i < senders.size(); ++i) {
    senders[i].depth = 1;
  }
  run_steps(1);
  EXPECT_FALSE(window.is_overloaded());
}

}  // namespace
}  // namespace grey
