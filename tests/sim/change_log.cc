#include "change_log.h"

#include <algorithm>
#include <utility>

namespace grey::sim {

std::string describe(const WatchEvent& event) {
  const char* type = event.type == KvEventType::put     ? "put"
                     : event.type == KvEventType::erase ? "delete"
                                                        : "expiry";
  return std::string(type) + " of " + event.key + " at revision " + std::to_string(event.revision);
}

void ChangeLog::append(Change change) {
  positions_[change.event.key].push_back(changes_.size());
  changes_.push_back(std::move(change));
}

void ChangeLog::truncate(uint32_t shard, uint64_t index) {
  positions_.clear();
  for (Change& change : std::exchange(changes_, {})) {
    if (change.shard != shard || change.index < index) append(std::move(change));
  }
}

std::optional<uint32_t> ChangeLog::parent_of(uint32_t shard) const {
  const auto found = parents_.find(shard);
  return found == parents_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<size_t> ChangeLog::find(const WatchEvent& event) const {
  const auto found = positions_.find(event.key);
  if (found == positions_.end()) return std::nullopt;
  const std::vector<size_t>& positions = found->second;
  const auto match = std::find_if(positions.rbegin(), positions.rend(), [&](size_t position) {
    const WatchEvent& applied = changes_[position].event;
    return applied.type == event.type && applied.revision == event.revision;
  });
  return match == positions.rend() ? std::nullopt : std::optional(*match);
}

std::optional<size_t> ChangeLog::previous(size_t position) const {
  const std::vector<size_t>& positions = positions_.at(changes_[position].event.key);
  const auto found = std::ranges::lower_bound(positions, position);
  return found == positions.begin() ? std::nullopt : std::optional(*(found - 1));
}

std::optional<size_t> ChangeLog::next(size_t position) const {
  const std::vector<size_t>& positions = positions_.at(changes_[position].event.key);
  const auto found = std::ranges::upper_bound(positions, position);
  return found == positions.end() ? std::nullopt : std::optional(*found);
}

}  // namespace grey::sim
