#include "calls/paused_watches.h"

#include <algorithm>
#include <utility>

namespace grey::etcd {

void PausedWatches::refuse(int64_t id) {
  waiting_.emplace(tickets_.try_emplace(id, ++last_ticket_).first->second, id);
}

void PausedWatches::accept(int64_t id) {
  accepted_ += tickets_.contains(id) ? 1U : 0U;
  remove(id);
}

void PausedWatches::remove(int64_t id) {
  if (const auto ticket = tickets_.extract(id)) waiting_.erase(ticket.mapped());
}

std::vector<int64_t> PausedWatches::next_round() {
  constexpr uint64_t kSmallestRound = 16;
  std::vector<int64_t> round;
  if (waiting_.size() != tickets_.size()) return round;
  const uint64_t size = std::max(kSmallestRound, 2 * std::exchange(accepted_, 0));
  while (round.size() < size && !waiting_.empty()) {
    round.push_back(waiting_.extract(waiting_.begin()).mapped());
  }
  return round;
}

}  // namespace grey::etcd
