#include "pacer.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "testing_clock.h"

namespace grey::resp {
namespace {

class PacerTest : public testing::Test {
 protected:
  struct SteppedLoop final : testkit::Service<Loop> {
    uint32_t index() noexcept override { return 0; }
    bool is_current() noexcept override { return true; }
    uint64_t now_ns() noexcept override { return iteration; }
    void post(Task* task) noexcept override { posted.push_back(task); }
    void defer(TurnPhase /*phase*/, Task* /*task*/) noexcept override { ADD_FAILURE(); }
    Timer* make_timer(Task* /*task*/) noexcept override { return nullptr; }

    uint64_t iteration = 1;
    std::vector<Task*> posted;
  };

  // Each of its steps takes half a slice.
  void start(char name, int steps) {
    pacer_->repeat([this, name, steps]() mutable {
      log_ += name;
      clock_.now_ns += Pacer::kSliceNs / 2;
      return --steps > 0;
    });
  }
  // The steps of all tasks, with a bar between iterations.
  std::string finish() {
    while (!loop_.posted.empty()) {
      ++loop_.iteration;
      log_ += '|';
      for (Task* task : std::exchange(loop_.posted, {})) task->run();
    }
    return log_;
  }

  SteppedLoop loop_;
  ManualClock clock_;
  std::shared_ptr<Pacer> pacer_ = std::make_shared<Pacer>(&loop_, &clock_);
  std::string log_;
};

TEST_F(PacerTest, TasksOfOneIterationShareItsSlice) {
  for (const char name : {'a', 'b', 'c', 'd', 'e'}) start(name, 1);
  EXPECT_EQ(finish(), "ab|cd|e");
}

TEST_F(PacerTest, ALongTaskLetsOthersTakeTurns) {
  start('a', 7);
  start('b', 1);
  EXPECT_EQ(finish(), "aa|aa|ba|aa");
}

TEST_F(PacerTest, TimeOutsideTasksDoesNotCount) {
  start('a', 1);
  clock_.now_ns += 10 * Pacer::kSliceNs;
  start('b', 2);
  EXPECT_EQ(finish(), "ab|b");
}

TEST_F(PacerTest, ATaskThatIsStartedByAnotherRunsAfterIt) {
  pacer_->run([this] {
    start('b', 1);
    log_ += 'a';
  });
  EXPECT_EQ(finish(), "ab");
}

}  // namespace
}  // namespace grey::resp
