#include "calls/list_queue.h"

#include <utility>

namespace grey::etcd {

class ListQueue::TurnEnd {
 public:
  TurnEnd(ListQueue* queue, uint64_t turn) : queue_(queue), turn_(turn) {}
  TurnEnd(const TurnEnd&) = delete;
  TurnEnd& operator=(const TurnEnd&) = delete;
  ~TurnEnd() { queue_->end_turn(turn_); }

 private:
  ListQueue* const queue_;
  const uint64_t turn_;
};

void ListQueue::wait(Loop* loop, uint64_t list, MemoryAccount* connection, Start start) {
  loop_ = loop;
  waiting_.emplace(list, Waiting{connection, std::move(start)});
  start_waiting();
}

void ListQueue::tick() {
  constexpr uint64_t kIntervalNs = 100'000'000;
  if (waiting_.empty() || loop_->now_ns() < next_tick_ns_) return;
  next_tick_ns_ = loop_->now_ns() + kIntervalNs;
  start_waiting();
}

void ListQueue::start_waiting() {
  if (std::exchange(is_starting_, true)) return;
  while (!waiting_.empty() && has_free_turn()) {
    const auto chosen = choose();
    if (chosen == waiting_.end()) break;
    const Waiting next = std::move(chosen->second);
    waiting_.erase(chosen);
    running_.emplace(++last_turn_, Running{next.connection, loop_->now_ns()});
    ++turns_of_[next.connection];
    next.start(std::make_shared<TurnEnd>(this, last_turn_));
  }
  is_starting_ = false;
}

// The reads of a paused connection wait until its client takes its responses, so they do not count.
bool ListQueue::has_free_turn() {
  uint32_t counted = 0;
  for (auto turn = running_.begin(); turn != running_.end();) {
    const bool is_paused = turn->second.connection->is_paused() != 0;
    if (!is_paused && loop_->now_ns() - turn->second.since_ns >= kMaxTurnNs) {
      forget(turn->second);
      turn = running_.erase(turn);
    } else {
      counted += is_paused ? 0 : 1;
      ++turn;
    }
  }
  return counted < kMaxTurns;
}

// A paused connection gets one turn, whose end shows that its client reads again.
ListQueue::WaitingLists::iterator ListQueue::choose() {
  auto best = waiting_.end();
  uint32_t fewest = UINT32_MAX;
  for (auto list = waiting_.begin(); list != waiting_.end(); ++list) {
    const auto turns = turns_of_.find(list->second.connection);
    if (turns == turns_of_.end()) return list;
    if (turns->second < fewest && list->second.connection->is_paused() == 0) {
      best = list;
      fewest = turns->second;
    }
  }
  return best;
}

void ListQueue::end_turn(uint64_t turn) {
  if (const auto ended = running_.extract(turn)) forget(ended.mapped());
  start_waiting();
}

void ListQueue::forget(const Running& turn) {
  if (--turns_of_[turn.connection] == 0) turns_of_.erase(turn.connection);
}

}  // namespace grey::etcd
