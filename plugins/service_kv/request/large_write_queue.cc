#include "request/large_write_queue.h"

namespace grey::kv {

void LargeWriteQueue::start_waiting(Keyspace* keyspace) {
  while (!keyspace->waiting.empty()) {
    Place* next = keyspace->waiting.begin()->second;
    const uint64_t running_bytes = keyspace->running_bytes;
    const bool fits = running_bytes == 0 || running_bytes + next->bytes_ <= limit_bytes_();
    if (!fits && next->number_ != *keyspace->active.begin()) return;
    next->begin_turn();
  }
}

LargeWriteQueue::Place::Place(LargeWriteQueue* queue, std::string_view keyspace)
    : queue_(queue),
      keyspace_(queue->keyspaces_.try_emplace(std::string(keyspace)).first),
      number_(++queue->last_number_),
      turn_timer_(Ref<Timer>::adopt(queue->scope_->loop()->make_timer(this))) {
  ++keyspace_->second.place_count;
  keyspace_->second.active.insert(number_);
  turn_timer_->arm(queue->scope_->now_ns() + kMaxTurnNs);  // its attempt may need no turn
}

LargeWriteQueue::Place::~Place() {
  step_aside();
  if (--keyspace_->second.place_count == 0) queue_->keyspaces_.erase(keyspace_);
}

Async<bool> LargeWriteQueue::Place::take_turn(uint64_t bytes, uint64_t deadline_ns) {
  release();
  bytes_ = bytes;
  state_ = State::waiting;
  keyspace_->second.active.insert(number_);
  keyspace_->second.waiting.emplace(number_, this);
  queue_->start_waiting(&keyspace_->second);
  if (state_ == State::running) co_return true;

  const bool has_turn = co_await queue_->scope_->wait(&turn_begun_, deadline_ns);
  co_await queue_->scope_->yield();  // the caller must not continue inside start_waiting()
  if (!has_turn) step_aside();
  co_return has_turn;
}

void LargeWriteQueue::Place::step_aside() {
  release();
  keyspace_->second.active.erase(number_);
  queue_->start_waiting(&keyspace_->second);
}

void LargeWriteQueue::Place::begin_turn() {
  release();
  state_ = State::running;
  keyspace_->second.running_bytes += bytes_;
  turn_timer_->arm(queue_->scope_->now_ns() + kMaxTurnNs);
  turn_begun_.notify();
}

void LargeWriteQueue::Place::release() {
  if (state_ == State::waiting) keyspace_->second.waiting.erase(number_);
  if (state_ == State::running) keyspace_->second.running_bytes -= bytes_;
  turn_timer_->cancel();
  state_ = State::idle;
}

}  // namespace grey::kv
