#include "request/write_window.h"

#include <algorithm>

namespace grey::kv {
namespace {

constexpr uint64_t kMinSlowWindowSize = 4;

}  // namespace

bool WriteWindow::has_room() {
  has_waiting_ = has_waiting_ || in_flight_ >= size_;
  return !has_waiting_;
}

void WriteWindow::entered(const Operation* write, uint64_t now_ns) {
  ++in_flight_;
  if (timed_) return;
  timed_ = write;
  timed_since_ns_ = now_ns;
}

void WriteWindow::resolved(const Operation* write, bool met_large_values, uint64_t now_ns) {
  if (timed_ == write) {
    timed_ = nullptr;
    record_latency(now_ns - timed_since_ns_);
  }
  if (met_large_values) {
    size_ = std::max(size_ / 2, std::min(size_, kInitialSize));
  } else if (!is_slow_ && (size_ < 2 * in_flight_ || has_waiting_)) {
    size_ = std::min(size_ + 1, max_size_);
  }
  --in_flight_;
}

void WriteWindow::record_latency(uint64_t latency_ns) {
  is_slow_ = latency_ns > latency_target_ns_;
  if (!is_slow_) return;
  const uint64_t size_within_target = size_ * latency_target_ns_ / latency_ns;
  size_ = static_cast<uint32_t>(std::max(size_within_target, kMinSlowWindowSize));
}

}  // namespace grey::kv
