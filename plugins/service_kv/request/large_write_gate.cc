#include "request/large_write_gate.h"

#include <algorithm>

#include "request/rewrite_probe.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLargeWriteBytes = 1 << 20;
constexpr uint64_t kLargeRewriteBytes = 64 << 10;
constexpr uint64_t kRewritesIdleNs = 10'000'000'000;
constexpr uint32_t kFewestProbes = 8;

bool is_rewrite(const Operation& operation) {
  return (operation.kind == OperationKind::txn || operation.kind == OperationKind::txn_step) &&
         !rewritten_keys(operation.payload.view()).empty();
}

bool is_large_rewrite(const RewriteProbe* probe) {
  return probe && probe->has_ended() && probe->bytes() >= kLargeRewriteBytes;
}

}  // namespace

bool LargeWriteGate::try_enter(Operation* operation, uint64_t now_ns) {
  WriteProgress& write = operation->write();
  write.rewrites = write.rewrites || is_rewrite(*operation);
  if (!write.rewrites) return engine_admits(operation->payload.size(), now_ns);
  if (is_large_rewrite(write.probe.get())) return try_enter_large(operation, now_ns);
  if (write.probe && !write.probe->has_ended()) return false;
  has_waiting_small_ = has_waiting_small_ || !window_admits(now_ns);
  if (has_waiting_small_) {
    write.probe.reset();  // the values can grow while it waits
    return false;
  }
  if (!write.probe) {
    start_probe(operation);
    return false;
  }
  if (!engine_admits(operation->payload.size(), now_ns)) return false;
  peak_ = std::max(peak_, ++in_flight_);
  return true;
}

bool LargeWriteGate::engine_admits(uint64_t bytes, uint64_t now_ns) {
  if (bytes < kLargeWriteBytes) return true;
  if (throttle_ && throttle_->admit_large_write(bytes, now_ns) == 0) return false;
  narrow_window();
  return true;
}

bool LargeWriteGate::window_admits(uint64_t now_ns) {
  if (in_flight_ == 0 && now_ns - resolved_ns_ > kRewritesIdleNs) window_ = peak_ = 1;
  if (now_ns - peak_since_ns_ > kRewritesIdleNs) {
    window_ = std::clamp(2 * peak_, 1U, window_);
    peak_ = in_flight_;
    peak_since_ns_ = now_ns;
  }
  return in_flight_ < window_;
}

bool LargeWriteGate::try_enter_large(Operation* operation, uint64_t now_ns) {
  const uint64_t bytes = operation->write().probe->bytes();
  const auto admits = [&] { return engine_admits(operation->payload.size() + bytes, now_ns); };
  has_waiting_large_ = has_waiting_large_ || !budget_->try_acquire(this, bytes, now_ns, admits);
  return !has_waiting_large_;
}

void LargeWriteGate::start_probe(Operation* operation) {
  if (probes_ >= std::max(window_, kFewestProbes)) return;
  ++probes_;
  operation->write().probe = RewriteProbe::start(calls_, *operation, [this] {
    --probes_;
    retry_();
  });
}

void LargeWriteGate::resolved(const Operation& operation, uint64_t now_ns) {
  const RewriteProbe* probe = operation.write().probe.get();
  if (!probe) return;
  if (is_large_rewrite(probe)) return budget_->release(probe->bytes());
  --in_flight_;
  resolved_ns_ = now_ns;
  if (window_ < 2 * peak_) ++window_;
}

void LargeWriteGate::applied(uint64_t rewritten_bytes) {
  if (rewritten_bytes >= kLargeWriteBytes) narrow_window();
}

void LargeWriteGate::narrow_window() {
  window_ = 1;
  peak_ = 0;
}

}  // namespace grey::kv
