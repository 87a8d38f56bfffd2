#include "monitoring/call_stats.h"

#include <algorithm>
#include <functional>

#include "calls/methods.h"

namespace grey::etcd {

void MethodCounts::add(const MethodCounts& other) {
  started += other.started;
  received += other.received;
  sent += other.sent;
  std::ranges::transform(handled, other.handled, handled.begin(), std::plus());
  std::ranges::transform(durations, other.durations, durations.begin(), std::plus());
  duration_ns += other.duration_ns;
}

void LoopStats::begin_write() {
  const std::lock_guard lock(mutex_);
  ++counts_.pending_writes;
}

void LoopStats::end_write(bool has_failed) {
  const std::lock_guard lock(mutex_);
  --counts_.pending_writes;
  if (has_failed) ++counts_.failed_writes;
}

void LoopStats::add_to(CallCounts* total) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [method, counts] : counts_.methods) total->methods[method].add(counts);
  total->received_bytes += counts_.received_bytes;
  total->sent_bytes += counts_.sent_bytes;
  total->pending_writes += counts_.pending_writes;
  total->failed_writes += counts_.failed_writes;
}

CallStats::CallStats(uint32_t loops) {
  while (loops_.size() < loops) loops_.push_back(std::make_shared<LoopStats>());
}

CallCounts CallStats::total() const {
  CallCounts total;
  for (const std::shared_ptr<LoopStats>& loop : loops_) loop->add_to(&total);
  return total;
}

CallMeter::~CallMeter() {
  constexpr auto kCancelled = static_cast<GrpcCode>(1);
  finish(kCancelled);
}

void CallMeter::start(const CallStats& stats, Loop* loop, const Method* method) {
  if (method->grpc_path.empty()) return;
  stats_ = stats.of_loop(loop->index());
  loop_ = loop;
  started_ns_ = loop->now_ns();
  const std::lock_guard lock(stats_->mutex_);
  counts_ = &stats_->counts_.methods[method];
  ++counts_->started;
}

void CallMeter::received(uint64_t bytes) {
  if (!counts_) return;
  const std::lock_guard lock(stats_->mutex_);
  ++counts_->received;
  stats_->counts_.received_bytes += bytes;
}

void CallMeter::sent(uint64_t bytes) {
  if (!counts_) return;
  const std::lock_guard lock(stats_->mutex_);
  ++counts_->sent;
  stats_->counts_.sent_bytes += bytes;
}

void CallMeter::finish(GrpcCode code) {
  if (!counts_) return;
  const uint64_t duration_ns = loop_->now_ns() - started_ns_;
  const auto bucket =
      std::ranges::lower_bound(kHandlingBounds, static_cast<double>(duration_ns) / 1e9);
  const std::lock_guard lock(stats_->mutex_);
  ++counts_->handled.at(static_cast<size_t>(code));
  ++counts_->durations.at(static_cast<size_t>(bucket - kHandlingBounds.begin()));
  counts_->duration_ns += duration_ns;
  counts_ = nullptr;
}

}  // namespace grey::etcd
