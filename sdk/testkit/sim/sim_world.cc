#include "grey/testkit/sim_world.h"

#include <algorithm>
#include <utility>

namespace grey::testkit {

void SimWorld::at(uint64_t time_ns, const SimLife* life, std::function<void()> action) {
  if (free_slots_.empty()) {
    free_slots_.push_back(actions_.size());
    actions_.emplace_back();
  }
  const size_t slot = free_slots_.back();
  free_slots_.pop_back();
  actions_[slot] = std::move(action);
  events_.push_back({std::max(time_ns, now_ns_), next_sequence_++, life, slot});
  std::push_heap(events_.begin(), events_.end(), later);
}

bool SimWorld::step(uint64_t time_ns) {
  if (events_.empty() || events_.front().time_ns > time_ns) return false;
  std::pop_heap(events_.begin(), events_.end(), later);
  const Event event = events_.back();
  events_.pop_back();
  const std::function<void()> action = std::exchange(actions_[event.slot], nullptr);
  free_slots_.push_back(event.slot);
  now_ns_ = event.time_ns;
  if (event.life && !event.life->alive()) return true;
  ++event_count_;
  action();
  return true;
}

void SimWorld::run_until(uint64_t time_ns) {
  while (step(time_ns)) {
  }
  now_ns_ = std::max(now_ns_, time_ns);
}

bool SimWorld::run_until(uint64_t time_ns, const std::function<bool()>& done) {
  while (!done()) {
    if (step(time_ns)) continue;
    now_ns_ = std::max(now_ns_, time_ns);
    return done();
  }
  return true;
}

}  // namespace grey::testkit
