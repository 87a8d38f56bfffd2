#include "containment/watchdog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <condition_variable>
#include <future>
#include <mutex>
#include <optional>

#include "containment/testing_reports.h"
#include "grey/glue/blocked_loop.h"
#include "host/loop_harness.h"
#include "host/metric_registry.h"
#include "plugin/blame.h"

namespace greyd {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Key;

// Blocks the threads that wait for it, until it is opened or destroyed. It does not use a future,
// because TSan would then withhold the signal that captures a waiter's stack.
class Gate {
 public:
  ~Gate() { open(); }
  std::function<void()> waiter() const {
    return [state = state_] {
      std::unique_lock lock(state->mutex);
      state->opened.wait(lock, [&] { return state->is_open; });
    };
  }
  void open() {
    const std::lock_guard lock(state_->mutex);
    state_->is_open = true;
    state_->opened.notify_all();
  }

 private:
  struct State {
    std::mutex mutex;
    std::condition_variable opened;
    bool is_open = false;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

class StallDetectorTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    note_plugin_code("this_test", reinterpret_cast<const void*>(&SetUpTestSuite));
  }

  void watch(
      uint64_t fatal_ms, std::function<void()> access_disk = [] {}) {
    detector.emplace(WatchdogSetup{{loops.loop(0), loops.loop(1)},
                                   &workers,
                                   &log,
                                   &notices,
                                   std::move(access_disk),
                                   [this](const std::string& reason) { ended = reason; },
                                   fatal_ms,
                                   false,
                                   is_starting,
                                   metrics.refreshers()});
  }
  void block_loop() { block_loop(gate); }
  void block_loop(const Gate& until) {
    const auto entered = std::make_shared<std::promise<void>>();
    grey::post(loops.loop(1), [entered, wait = until.waiter()] {
      entered->set_value();
      wait();
    });
    entered->get_future().wait();
    detector->tick(0);
  }
  // Loop 0 finishes an iteration in each of them.
  void pass_seconds(uint64_t seconds) {
    for (uint64_t i = 0; i < seconds; ++i) {
      loops.on(0, [] {});
      loops.on(0, [] {});
      detector->tick(1000);
    }
  }

  MetricRegistry metrics;
  RecordedLog log;
  RecordedNotices notices;
  LoopHarness loops{2};
  WorkerShares workers{metrics.meter()};
  Gate gate;
  std::string ended;
  bool is_starting = false;
  std::optional<StallDetector> detector;
};

TEST_F(StallDetectorTest, IdleLoopsAreNotBlocked) {
  watch(1000);
  while (loops.loop(1)->turns() == 0) loops.on(1, [] {});
  while (loops.loop(1)->is_working()) std::this_thread::yield();
  pass_seconds(20);
  EXPECT_EQ(log.text(), "");
  EXPECT_EQ(ended, "");
}

TEST_F(StallDetectorTest, ABlockedLoopIsNamedUntilItRunsAgain) {
  watch(0);
  block_loop();
  pass_seconds(4);
  EXPECT_THAT(notices.texts, IsEmpty());
  while (!notices.texts.contains(grey::kBlockedLoopTopic)) pass_seconds(1);
  EXPECT_EQ(notices.texts[grey::kBlockedLoopTopic],
            "the plugin this_test is blocking event loop 1");
  EXPECT_THAT(log.text(), HasSubstr("the plugin this_test has held event loop 1 for 5 s"));
  EXPECT_THAT(log.text(), HasSubstr("\n  at "));
  pass_seconds(100);
  EXPECT_EQ(ended, "");

  gate.open();
  loops.on(1, [] {});
  pass_seconds(1);
  EXPECT_THAT(notices.texts, IsEmpty());
  EXPECT_THAT(log.text(), HasSubstr("event loop 1 runs again"));
}

TEST_F(StallDetectorTest, AShorterBlockIsLoggedButNeverFatal) {
  watch(1000);
  // A block is not logged if the disk probe's thread has not run between two ticks.
  while (log.text().empty()) {
    Gate short_block;
    block_loop(short_block);
    for (int second = 0; second < 4; ++second) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
      pass_seconds(1);
    }
    short_block.open();
    loops.on(1, [] {});
    loops.on(1, [] {});
    detector->tick(0);
  }
  EXPECT_EQ(ended, "");
  EXPECT_THAT(log.text(), HasSubstr("has held event loop 1 for 4000 ms"));
}

TEST_F(StallDetectorTest, ASlowStartIsLoggedButNeverFatal) {
  is_starting = true;
  watch(5000);
  block_loop();
  pass_seconds(29);
  EXPECT_EQ(log.text(), "");
  pass_seconds(1);
  EXPECT_THAT(log.text(), HasSubstr("the node has been starting for 30 s"));
  EXPECT_EQ(ended, "");
}

TEST_F(StallDetectorTest, ABlockedRefresherIsSkippedAndNamed) {
  struct Refresher final : grey::MetricRefresher {
    void refresh() noexcept override { call(); }
    std::function<void()> call;
  } blocked, working;
  std::atomic<int> refreshes = 0;
  blocked.call = gate.waiter();
  working.call = [&] { ++refreshes; };
  RefresherList list;
  list.add(&blocked);
  list.add(&working);
  detector.emplace(WatchdogSetup{{}, &workers, &log, &notices, [] {}, {}, 0, false, false, &list});
  std::thread scrape([&] { list.refresh(); });
  while (list.running_for({}).empty()) std::this_thread::yield();
  list.refresh();
  EXPECT_EQ(refreshes, 1);
  while (notices.texts.empty()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    detector->tick(100);
  }
  EXPECT_THAT(log.text(), HasSubstr("the plugin this_test is blocked in a metric refresher"));
  gate.open();
  scrape.join();
  detector->tick(100);
  EXPECT_THAT(notices.texts, IsEmpty());
}

TEST_F(StallDetectorTest, APauseOfTheProcessDoesNotCount) {
  watch(10'000);
  block_loop();
  detector->tick(3'600'000);
  pass_seconds(3);
  EXPECT_THAT(notices.texts, IsEmpty());
  while (ended.empty()) pass_seconds(1);
  EXPECT_THAT(ended, HasSubstr("the plugin this_test has blocked event loop 1"));
}

TEST_F(StallDetectorTest, AStalledDiskSuspendsTheTimeout) {
  Gate disk;
  watch(10'000, disk.waiter());
  block_loop();
  pass_seconds(100);
  EXPECT_EQ(ended, "");
  EXPECT_THAT(notices.texts, ElementsAre(Key(grey::kLoopDiskWaitTopic)));
  disk.open();
  while (ended.empty()) pass_seconds(1);
  EXPECT_THAT(notices.texts, ElementsAre(Key(grey::kBlockedLoopTopic)));
}

TEST_F(StallDetectorTest, BlockedWorkersDelayOnlyTheirOwnPluginAndAreReported) {
  watch(0);
  grey::Workers* faulty = workers.add("faulty", {.threads = 2, .queue_limit = 8});
  grey::Workers* storage = workers.add("storage", {.threads = 2, .queue_limit = 8});
  ASSERT_TRUE(grey::submit(faulty, gate.waiter()) && grey::submit(faulty, gate.waiter()));
  pass_seconds(20);
  EXPECT_THAT(notices.texts, IsEmpty()) << "long tasks are fine while no other one waits";

  while (grey::submit(faulty, gate.waiter())) {
  }
  const auto ran = std::make_shared<std::promise<void>>();
  ASSERT_TRUE(grey::submit(storage, [ran] { ran->set_value(); }));
  ran->get_future().wait();
  pass_seconds(15);
  EXPECT_THAT(notices.texts, ElementsAre(Key("plugins.workers.faulty")));

  gate.open();
  while (!workers.busy_plugins().empty()) std::this_thread::yield();
  pass_seconds(1);
  EXPECT_THAT(notices.texts, IsEmpty());
}

}  // namespace
}  // namespace greyd
