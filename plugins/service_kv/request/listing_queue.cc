#include "request/listing_queue.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace grey::kv {
namespace {

constexpr uint64_t kListingDeadlineCheckNs = 20'000'000;
constexpr uint32_t kIdleChecksBeforeWriteOff = 3;
// A listing that started in the last eighth of its timeout would probably waste its scans.
constexpr uint64_t kRunTimeDivisor = 8;

}  // namespace

bool ListingQueue::is_overloaded() const {
  if (waiting_.empty() || size() <= kMaxRunning) return false;
  return size() >= kMaxRunning + kMaxWaiting ||
         loop_->now_ns() - waiting_.front().since_ns > kMaxDelayNs;
}

void ListingQueue::wait(uint64_t deadline_ns, Start start) {
  const uint64_t left_ns = deadline_ns - std::min(deadline_ns, loop_->now_ns());
  waiting_.push_back({loop_->now_ns(), deadline_ns - left_ns / kRunTimeDivisor, std::move(start)});
  if (timer_) return;
  timer_ = Ref<Timer>::adopt(loop_->make_timer(this));
  timer_->arm(loop_->now_ns() + kListingDeadlineCheckNs);
}

ListingQueue::Ticket ListingQueue::begun(uint32_t load) {
  ++running_;
  load_ += load;
  return {load, write_offs_};
}

void ListingQueue::ended(Ticket ticket) {
  --running_;
  if (ticket.write_offs == write_offs_) load_ -= ticket.load;
  start_waiting();
}

void ListingQueue::start_waiting() {
  while (!waiting_.empty() && has_capacity()) {
    const Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    next.start(next.start_by_ns > loop_->now_ns());
  }
  if (waiting_.empty()) timer_ = {};
}

void ListingQueue::run() noexcept {
  std::vector<Start> expired;
  for (Waiting& each : std::exchange(waiting_, {})) {
    if (each.start_by_ns <= loop_->now_ns()) {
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
  if (++idle_checks_ <= kIdleChecksBeforeWriteOff) return;
  ++write_offs_;
  load_ = idle_checks_ = 0;
  start_waiting();
}

}  // namespace grey::kv
