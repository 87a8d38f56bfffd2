// Carries calls from one event loop to another, in order, with one post per loop iteration.
#ifndef GREY_CONSENSUS_RAFT_SHARING_CALL_QUEUE_H_
#define GREY_CONSENSUS_RAFT_SHARING_CALL_QUEUE_H_

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "grey/glue/plugin.h"

namespace grey::raft {

// Use it on the loop `from`. If both loops are the same, calls run immediately.
class CallQueue final : private Task {
 public:
  CallQueue(Loop* from, Loop* to, TurnPhase phase) : from_(from), to_(to), phase_(phase) {}

  template <typename Call>
  void send(Call&& call) {
    add(std::forward<Call>(call));
    flush();
  }
  // The call waits for the next send() or flush().
  template <typename Call>
  void add(Call&& call) {
    if (is_direct()) return call();
    calls_.emplace_back(std::forward<Call>(call));
  }
  void flush() {
    if (!calls_.empty() && !std::exchange(is_deferred_, true)) from_->defer(phase_, this);
  }

  bool is_direct() const { return from_ == to_; }
  // How long the other loop has left a batch waiting, at least.
  uint64_t delay_ns() const { return timed_batch_waits() ? from_->now_ns() - timed_since_ns_ : 0; }

 private:
  bool timed_batch_waits() const { return taken_.load(std::memory_order_relaxed) < timed_batch_; }

  void run() noexcept override {
    is_deferred_ = false;
    ++posted_;
    if (!timed_batch_waits()) {
      timed_batch_ = posted_;
      timed_since_ns_ = from_->now_ns();
    }
    post(to_, [this, batch = posted_, calls = std::exchange(calls_, {})] {
      taken_.store(batch, std::memory_order_relaxed);
      for (const auto& call : calls) call();
    });
  }

  Loop* const from_;
  Loop* const to_;
  const TurnPhase phase_;
  std::vector<std::function<void()>> calls_;
  bool is_deferred_ = false;
  uint64_t posted_ = 0;
  std::atomic<uint64_t> taken_{0};  // written by the other loop
  uint64_t timed_batch_ = 0;
  uint64_t timed_since_ns_ = 0;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_SHARING_CALL_QUEUE_H_
