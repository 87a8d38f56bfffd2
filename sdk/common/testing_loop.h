// An event loop for tests, with one timer. Only the test changes its clock and its load.
#ifndef GREY_SDK_COMMON_TESTING_LOOP_H_
#define GREY_SDK_COMMON_TESTING_LOOP_H_

#include <gtest/gtest.h>

#include "grey/glue/plugin.h"
#include "grey/host_load.h"

namespace grey {

struct ManualLoad final : Implements<LoopLoad> {
  uint64_t lag_ns() noexcept override { return lag; }
  uint32_t busy_percent() noexcept override { return busy; }
  uint32_t has_client_time() noexcept override { return 1; }

  uint64_t lag = 0;
  uint32_t busy = 0;
};

class ManualLoop final : public Implements<Loop> {
 public:
  Object* query(const char* id) noexcept override { return load->query(id); }
  uint32_t index() noexcept override { return 0; }
  bool is_current() noexcept override { return true; }
  uint64_t now_ns() noexcept override { return now_ns_; }
  void post(Task* /*task*/) noexcept override { ADD_FAILURE(); }
  void defer(TurnPhase /*phase*/, Task* /*task*/) noexcept override { ADD_FAILURE(); }
  Timer* make_timer(Task* task) noexcept override {
    task_ = task;
    return make_ref<ManualTimer>(&due_ns_).detach();
  }

  void advance(uint64_t ns = 0) {
    now_ns_ += ns;
    while (due_ns_ <= now_ns_) {
      due_ns_ = UINT64_MAX;
      task_->run();
    }
  }

  const Ref<ManualLoad> load = make_ref<ManualLoad>();

 private:
  class ManualTimer final : public Implements<Timer> {
   public:
    explicit ManualTimer(uint64_t* due_ns) : due_ns_(due_ns) {}
    ~ManualTimer() override { *due_ns_ = UINT64_MAX; }
    void arm(uint64_t deadline_ns) noexcept override { *due_ns_ = deadline_ns; }
    void cancel() noexcept override { *due_ns_ = UINT64_MAX; }

   private:
    uint64_t* const due_ns_;
  };

  uint64_t now_ns_ = 1;
  uint64_t due_ns_ = UINT64_MAX;
  Task* task_ = nullptr;
};

}  // namespace grey

#endif  // GREY_SDK_COMMON_TESTING_LOOP_H_
