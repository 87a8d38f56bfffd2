#include "testing/manual_host.h"

#include <algorithm>
#include <utility>

#include "grey/glue/ref.h"

namespace grey::etcd {

class ManualLoop::ManualTimer final : public Implements<Timer> {
 public:
  ManualTimer(ManualLoop* loop, Task* fired) : task(fired), loop_(loop) {}

  void arm(uint64_t deadline_ns) noexcept override {
    cancel();
    due_ns = deadline_ns;
    loop_->armed_.push_back(this);
  }
  void cancel() noexcept override { loop_->armed_.remove(this); }

  Task* const task;
  uint64_t due_ns = 0;

 private:
  ~ManualTimer() override { cancel(); }

  ManualLoop* const loop_;
};

void ManualLoop::defer(TurnPhase /*phase*/, Task* task) noexcept {
  deferred_.push_back(task);
  if (on_next_defer) std::exchange(on_next_defer, nullptr)();
}

Timer* ManualLoop::make_timer(Task* task) noexcept {
  // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
  return new ManualTimer(this, task);
}

bool ManualLoop::run_once(uint64_t after_ns) {
  now_ns_ += after_ns;
  bool has_run = !posted_.empty();
  for (Task* task : std::exchange(posted_, {})) task->run();
  const auto is_due = [this](const ManualTimer* timer) { return timer->due_ns <= now_ns_; };
  for (auto due = armed_.end(); (due = std::ranges::find_if(armed_, is_due)) != armed_.end();) {
    Task* task = (*due)->task;
    armed_.erase(due);
    task->run();
    has_run = true;
  }
  for (; !deferred_.empty(); has_run = true) {
    Task* task = deferred_.front();
    deferred_.pop_front();
    task->run();
  }
  return has_run;
}

}  // namespace grey::etcd
