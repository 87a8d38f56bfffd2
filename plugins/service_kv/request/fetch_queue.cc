#include "request/fetch_queue.h"

#include <algorithm>
#include <utility>

namespace grey::kv {
namespace {

// A resumed read that finds its data in memory takes no slot, so the slots alone bound nothing.
constexpr uint32_t kResumedPerIteration = 256;
constexpr uint32_t kInitialWindow = 16;
constexpr uint64_t kSmallestWindow = 4;
constexpr uint32_t kSlotsReservedForGets = 2;
constexpr uint64_t kWindowBytes = 32 << 20;
constexpr uint64_t kWindowIdleNs = 1'000'000'000;

FetchLane opposite_of(FetchLane lane) {
  return lane == FetchLane::gets ? FetchLane::others : FetchLane::gets;
}

}  // namespace

uint32_t fetch_slots_per_loop(uint32_t loops) {
  return std::max(512 / loops, 128U);
}

FetchLane lane_of(const Operation& operation) {
  const bool is_get =
      operation.kind == OperationKind::get || (operation.kind == OperationKind::keyspace_read &&
                                               operation.read_as<KeyspaceReadProgress>().is_get);
  return is_get ? FetchLane::gets : FetchLane::others;
}

FetchQueue::FetchQueue(Loop* loop, uint32_t slots)
    : loop_(loop), slots_(slots), window_(std::min(slots, kInitialWindow)) {}

bool FetchQueue::has_slot(FetchLane lane) const {
  return used_ < window_ || (lane == FetchLane::gets && used_by_gets_ < kSlotsReservedForGets);
}

bool FetchQueue::try_acquire(FetchLane lane) {
  if (used_ == 0 && loop_->now_ns() - released_ns_ > kWindowIdleNs) {
    window_ = std::min(window_, kInitialWindow);
  }
  if (!has_slot(lane) || (has_waiters() && !resuming_)) return false;
  ++used_;
  if (lane == FetchLane::gets) ++used_by_gets_;
  return true;
}

bool FetchQueue::try_acquire_ahead() {
  if (used_ > slots_ + slots_ / 4) return false;
  ++used_;
  return true;
}

void FetchQueue::release(FetchLane lane) {
  // Otherwise the gets beyond the window would undo its shrinking while the large reads still run.
  if (used_ <= window_) window_ = std::min(window_ + 1, slots_);
  --used_;
  if (lane == FetchLane::gets) --used_by_gets_;
  released_ns_ = loop_->now_ns();
  schedule();
}

void FetchQueue::spend(uint64_t bytes) {
  if (std::exchange(spent_ns_, loop_->now_ns()) != loop_->now_ns()) spent_bytes_ = 0;
  spent_bytes_ += bytes;
  expect(bytes);
}

void FetchQueue::expect(uint64_t bytes) {
  if (bytes * window_ <= kWindowBytes) return;
  window_ =
      std::min(window_, static_cast<uint32_t>(std::max(kWindowBytes / bytes, kSmallestWindow)));
}

bool FetchQueue::may_evaluate(uint64_t bytes) {
  if (std::exchange(evaluated_ns_, loop_->now_ns()) != loop_->now_ns()) evaluated_bytes_ = 0;
  return std::exchange(evaluated_bytes_, evaluated_bytes_ + bytes) < kIterationBytes;
}

void FetchQueue::wait(Operation* operation) {
  std::list<Operation*>& lane = waiters(lane_of(*operation));
  operation->state = OperationState::queued;
  operation->read().queue_position = lane.insert(lane.end(), operation);
  if (!timer_) timer_ = Ref<Timer>::adopt(loop_->make_timer(this));
  schedule();
}

void FetchQueue::leave(Operation* operation) {
  waiters(lane_of(*operation)).erase(operation->read().queue_position);
  operation->state = OperationState::fetching;
  if (!has_waiters()) timer_ = {};
}

Operation* FetchQueue::next_to_resume() {
  for (const FetchLane lane : {next_lane_, opposite_of(next_lane_)}) {
    if (!waiters(lane).empty() && has_slot(lane)) return waiters(lane).front();
  }
  return nullptr;
}

void FetchQueue::schedule() {
  if (next_to_resume()) timer_->arm(loop_->now_ns());
}

void FetchQueue::run() noexcept {
  resuming_ = true;
  spent_bytes_ = 0;
  for (uint32_t i = 0; i < kResumedPerIteration && !is_spent(); ++i) {
    Operation* operation = next_to_resume();
    if (!operation) break;
    next_lane_ = opposite_of(lane_of(*operation));
    leave(operation);
    operation->read().engine_handler->read_resumed(operation);
  }
  resuming_ = false;
  schedule();
}

}  // namespace grey::kv
