#include "shard/history_tail.h"

#include <utility>

namespace grey::kv {
namespace {

constexpr uint64_t kTailKeepNs = 1'000'000'000;
constexpr uint64_t kTailIdleNs = 3'000'000'000;
constexpr uint64_t kMaxTailBytes = 32 << 20;

}  // namespace

void HistoryTail::follow(HistoryPosition recorded) {
  followed_ns_ = loop_->now_ns();
  if (std::exchange(active_, true)) return;
  complete_after_ = recorded;
  timer_->arm(followed_ns_ + kTailKeepNs);
}

void HistoryTail::add(uint8_t area, HistoryPosition position, ByteView set) {
  if (!active_) return;
  items_.push_back({area, position, Buffer::copy_of(set), loop_->now_ns()});
  bytes_ += set.size;
  trim();
}

void HistoryTail::clear() {
  active_ = false;
  items_.clear();
  bytes_ = 0;
  timer_->cancel();
}

void HistoryTail::trim() {
  while (!items_.empty() &&
         (bytes_ > kMaxTailBytes || items_.front().added_ns + kTailKeepNs < loop_->now_ns())) {
    complete_after_ = items_.front().position;
    bytes_ -= items_.front().set.size();
    items_.pop_front();
  }
}

void HistoryTail::run() noexcept {
  if (loop_->now_ns() > followed_ns_ + kTailIdleNs) return clear();
  trim();
  timer_->arm(loop_->now_ns() + kTailKeepNs);
}

}  // namespace grey::kv
