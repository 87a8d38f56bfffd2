// Fakes of the optional interfaces for load: grey/host_load.h and the two throttles.
#ifndef GREY_TESTKIT_FAKE_LOAD_H_
#define GREY_TESTKIT_FAKE_LOAD_H_

#include <atomic>

#include "grey/host_load.h"
#include "grey/loop.h"
#include "grey/snapshot_throttle.h"
#include "grey/storage_throttle.h"
#include "grey/testkit/extensible.h"

namespace grey::testkit {

struct FakeLoopLoad final : Service<LoopLoad> {
  uint64_t lag_ns() noexcept override { return lag; }
  uint32_t busy_percent() noexcept override { return busy; }
  uint32_t has_client_time() noexcept override { return has_time; }

  uint64_t lag = 0;
  uint32_t busy = 0;
  bool has_time = true;
};

// Adds LoopLoad to another loop, such as that of a FakeHost.
class LoopWithLoad final : public Extensible<Loop> {
 public:
  explicit LoopWithLoad(Loop* loop) : loop_(loop) { offer(&load); }

  uint32_t index() noexcept override { return loop_->index(); }
  bool is_current() noexcept override { return loop_->is_current(); }
  uint64_t now_ns() noexcept override { return loop_->now_ns(); }
  void post(Task* task) noexcept override { loop_->post(task); }
  void defer(TurnPhase phase, Task* task) noexcept override { loop_->defer(phase, task); }
  Timer* make_timer(Task* task) noexcept override { return loop_->make_timer(task); }

  FakeLoopLoad load;

 private:
  Loop* const loop_;
};

// Pass it to FakeStream::offer().
struct FakeStreamPriority final : Service<StreamPriority> {
  void prioritize() noexcept override { is_prioritized = true; }

  bool is_prioritized = false;
};

struct FakeSnapshotThrottle final : Service<SnapshotThrottle> {
  void override_rate(uint64_t bytes_per_second) noexcept override { rate = bytes_per_second; }
  void set_extra_transfers(uint32_t count) noexcept override { extra_transfers = count; }

  std::atomic<uint64_t> rate{0};
  std::atomic<uint32_t> extra_transfers{0};
};

struct FakeStorageThrottle final : Service<StorageThrottle> {
  uint32_t admit_large_write(uint64_t bytes, uint64_t) noexcept override {
    if (!admits) return 0;
    admitted_bytes += bytes;
    return 1;
  }

  std::atomic<bool> admits{true};
  std::atomic<uint64_t> admitted_bytes{0};
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_LOAD_H_
