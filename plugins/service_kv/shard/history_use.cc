#include "shard/history_use.h"

#include <algorithm>
#include <utility>

namespace grey::kv {

void HistoryUse::observe_term(uint64_t term, uint64_t now_ns) {
  if (term <= term_) return;
  term_ = term;
  term_began_ns_ = now_ns;
}

void HistoryUse::mark(const Area& area, uint64_t now_ns) {
  if (area.number >= marked_ns_.size()) marked_ns_.resize(size_t{area.number} + 1);
  marked_ns_[area.number] = now_ns;
}

uint64_t HistoryUse::used_ns(const Area& area) const {
  return std::max(term_began_ns_, area.number < marked_ns_.size() ? marked_ns_[area.number] : 0);
}

std::vector<HistoryPosition> HistoryUse::unused(const HistoryTable& table, uint64_t now_ns) const {
  std::vector<const Area*> areas;
  for (const Area& area : table.areas) {
    if (!area.prefix.empty() && now_ns >= used_ns(area) + kUnusedAfterNs) areas.push_back(&area);
  }
  std::ranges::stable_sort(
      areas, {}, [this](const Area* area) { return std::pair(used_ns(*area), area->renewed_ms); });
  std::vector<HistoryPosition> positions;
  positions.reserve(areas.size());
  for (const Area* area : areas) positions.push_back(area->created);
  return positions;
}

}  // namespace grey::kv
