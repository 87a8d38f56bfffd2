#include "request/listing_queue.h"

#include <utility>
#include <vector>

namespace grey::kv {
namespace {

constexpr uint64_t kListingDeadlineCheckNs = 20'000'000;

}  // namespace

bool ListingQueue::is_overloaded() const {
  return !waiting_.empty() && (waiting_.size() >= kMaxWaiting ||
                               loop_->now_ns() - waiting_.front().since_ns > kMaxDelayNs);
}

void ListingQueue::wait(uint64_t deadline_ns, Start start) {
  waiting_.push_back({loop_->now_ns(), deadline_ns, std::move(start)});
  if (timer_) return;
  timer_ = Ref<Timer>::adopt(loop_->make_timer(this));
  timer_->arm(loop_->now_ns() + kListingDeadlineCheckNs);
}

void ListingQueue::ended() {
  --running_;
  while (!waiting_.empty() && has_capacity()) {
    const Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    next.start(next.deadline_ns > loop_->now_ns());
  }
  if (waiting_.empty()) timer_ = {};
}

void ListingQueue::run() noexcept {
  std::vector<Start> expired;
  for (Waiting& each : std::exchange(waiting_, {})) {
    if (each.deadline_ns <= loop_->now_ns()) {
      expired.push_back(std::move(each.start));
    } else {
      waiting_.push_back(std::move(each));
    }
  }
  if (waiting_.empty()) {
    timer_ = {};
  } else {
    timer_->arm(loop_->now_ns() + kListingDeadlineCheckNs);
  }
  for (const Start& start : expired) start(false);
}

}  // namespace grey::kv
