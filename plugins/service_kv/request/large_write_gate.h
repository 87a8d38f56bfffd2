// Holds large writes back at a shard's leader, where small ones can pass them. In the log they
// could not.
//
// They wait while the storage engine throttles them. An append or touch is a small entry, but every
// replica writes the whole value again, so the gate first measures the stored values. Large
// rewrites share the node's budget. A measurement misses the entries that are not yet applied, so
// the number of rewrites in flight starts at one, doubles with each round, and returns to one
// after a large write.
//
// A write to a versioned keyspace is not measured, but declares an allowance that the replicas
// enforce. Finding out that it is too small also costs a read, so these writes have a WriteWindow.
// Deletions of ranges have one of their own, with a latency target, because even their first
// attempt reads a page. Single deletions and the first attempts of revocations release locks, and
// can read a large value. Each kind has its own window, so that it does not wait for the others at
// the gate.
#ifndef GREY_SERVICE_KV_REQUEST_LARGE_WRITE_GATE_H_
#define GREY_SERVICE_KV_REQUEST_LARGE_WRITE_GATE_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "grey/glue/ref.h"
#include "grey/storage_throttle.h"
#include "request/internal_calls.h"
#include "request/operation.h"
#include "request/rewrite_budget.h"
#include "request/write_window.h"

namespace grey::kv {

inline constexpr char kTooManyLargeWrites[] =
    "too many large values are being written; nothing was written. Retry later";

// When a waiting write gives up: before its deadline, so that the client gets a definite refusal.
inline uint64_t large_write_wait_limit_ns(uint64_t now_ns, uint64_t deadline_ns) {
  return now_ns + (std::max(deadline_ns, now_ns) - now_ns) / 4 * 3;
}

// On the group's loop.
class LargeWriteGate {
 public:
  // `throttle` may be null. `retry` asks for the waiting writes to try again.
  LargeWriteGate(Ref<StorageThrottle> throttle, RewriteBudget* budget, InternalCalls* calls,
                 std::function<void()> retry)
      : throttle_(std::move(throttle)), budget_(budget), calls_(calls), retry_(std::move(retry)) {}

  // If it returns true, the write may be proposed, and resolved() must follow in any case.
  bool try_enter(Operation* operation, uint64_t now_ns);
  void resolved(const Operation& operation, uint64_t now_ns);
  // The waiting writes are about to try again, in order. Until then, new rewrites do not pass
  // them, except that small ones pass those that wait for the budget or the engine.
  void begin_retries() {
    has_waiting_ = has_waiting_large_ = false;
    declared_ranges_.begin_retries();
    declared_deletions_.begin_retries();
    declared_revocations_.begin_retries();
    declared_others_.begin_retries();
  }
  // The replica has applied a batch that wrote this many bytes again.
  void applied(uint64_t rewritten_bytes);

 private:
  static constexpr uint32_t kMaxDeclaredWrites = 512;
  // These entries can be slow to apply, and a linearizable read waits for all those in flight.
  static constexpr uint32_t kMaxRangeDeletions = 64;
  static constexpr uint32_t kMaxRevocations = 64;
  static constexpr uint64_t kRangeDeletionTargetNs = 500'000'000;

  WriteWindow& declared_window_of(const Operation& write);
  bool try_enter_declared(Operation* operation, uint64_t now_ns);
  void resolved_declared(const Operation& operation, uint64_t now_ns);
  // `rewritten_bytes` beside the payload. False also makes later large rewrites wait.
  bool acquire(const Operation& operation, uint64_t rewritten_bytes, uint64_t now_ns);
  bool engine_admits(uint64_t bytes, uint64_t now_ns);
  uint32_t window(uint64_t now_ns);
  void measure(const Operation& operation);
  void values_may_have_grown();

  const Ref<StorageThrottle> throttle_;
  // The other members are about rewrites.
  RewriteBudget* const budget_;
  InternalCalls* const calls_;
  const std::function<void()> retry_;
  uint64_t generation_ = 1;  // measurements of an earlier one are repeated
  uint32_t window_ = 1;
  uint32_t probes_ = 0;
  uint32_t in_flight_ = 0;
  uint32_t peak_ = 0;  // of in_flight_; the window does not grow beyond twice that
  uint64_t peak_since_ns_ = 0;
  uint64_t resolved_ns_ = 0;
  bool has_waiting_ = false;        // for the window
  bool has_waiting_large_ = false;  // for the budget or the engine
  WriteWindow declared_ranges_{kMaxRangeDeletions, kRangeDeletionTargetNs};
  WriteWindow declared_deletions_{kMaxDeclaredWrites, WriteWindow::kNoLatencyTarget};  // of one key
  WriteWindow declared_revocations_{kMaxRevocations, WriteWindow::kNoLatencyTarget};
  WriteWindow declared_others_{kMaxDeclaredWrites, WriteWindow::kNoLatencyTarget};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_LARGE_WRITE_GATE_H_
