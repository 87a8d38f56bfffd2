#include "request/large_write_gate.h"

#include <algorithm>

#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLargeWriteBytes = 1 << 20;
constexpr uint64_t kRewritesIdleNs = 10'000'000'000;

bool rewrites_values(const Operation& operation) {
  if (operation.kind != OperationKind::txn && operation.kind != OperationKind::txn_step)
    return false;
  const auto rewrites = [](const TxnOperation& each) {
    return each.verb == TxnVerb::append || each.verb == TxnVerb::touch;
  };
  TxnPart part;
  return decode_program(operation.payload.view(), &part) &&
         (std::ranges::any_of(part.program.then, rewrites) ||
          std::ranges::any_of(part.program.otherwise, rewrites));
}

}  // namespace

bool LargeWriteGate::try_enter(Operation* operation, uint64_t now_ns) {
  bool& rewrites = operation->write().rewrites;
  rewrites = rewrites || rewrites_values(*operation);
  if (!rewrites) return engine_admits(operation->payload.size(), now_ns);
  if (in_flight_ == 0 && now_ns - resolved_ns_ > kRewritesIdleNs) window_ = peak_ = 1;
  if (now_ns - peak_since_ns_ > kRewritesIdleNs) {
    window_ = std::clamp(2 * peak_, 1U, window_);
    peak_ = in_flight_;
    peak_since_ns_ = now_ns;
  }
  has_waiting_rewrite_ = has_waiting_rewrite_ || in_flight_ >= window_ ||
                         !node_admits_rewrite(operation->payload.size(), now_ns);
  if (has_waiting_rewrite_) return false;
  expected_bytes_ = 0;
  peak_ = std::max(peak_, ++in_flight_);
  return true;
}

bool LargeWriteGate::engine_admits(uint64_t bytes, uint64_t now_ns) {
  return bytes < kLargeWriteBytes || !throttle_ || throttle_->admit_large_write(bytes, now_ns) != 0;
}

bool LargeWriteGate::node_admits_rewrite(uint64_t payload_bytes, uint64_t now_ns) {
  if (expected_bytes_ == 0) return engine_admits(payload_bytes, now_ns);
  if (!budget_->try_acquire(this, expected_bytes_, now_ns)) return false;
  if (!engine_admits(payload_bytes + expected_bytes_, now_ns)) {
    budget_->release(expected_bytes_);
    return false;
  }
  acquired_bytes_ += expected_bytes_;
  return true;
}

void LargeWriteGate::resolved(const Operation& operation, uint64_t now_ns) {
  if (!operation.write().rewrites) return;
  --in_flight_;
  if (acquired_bytes_ != 0) budget_->release(std::exchange(acquired_bytes_, 0));
  resolved_ns_ = now_ns;
  if (window_ < 2 * peak_) ++window_;
}

void LargeWriteGate::applied(uint64_t rewritten_bytes) {
  if (rewritten_bytes < kLargeWriteBytes) return;
  window_ = 1;
  peak_ = 0;
  expected_bytes_ = rewritten_bytes;
}

}  // namespace grey::kv
