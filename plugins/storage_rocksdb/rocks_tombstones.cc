#include "rocks_tombstones.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace grey::rocks {
namespace {

constexpr uint64_t kFewestTrackedSkips = 256;
constexpr size_t kMostTrackedRanges = 1024;
// Compacting this much takes about as long as stepping over one deleted key and its value.
constexpr uint64_t kBytesPerSkip = 64;

}  // namespace

void TombstoneTracker::record(KeyRange keys, uint64_t skipped) {
  if (skipped < kFewestTrackedSkips) return;
  const std::lock_guard lock(mutex_);
  std::erase_if(ranges_, [&](const Waste& known) {
    if (!known.keys.overlaps(keys)) return false;
    keys = {std::min(keys.from, known.keys.from), std::max(keys.to, known.keys.to)};
    skipped += known.skipped;
    return true;
  });
  if (ranges_.size() == kMostTrackedRanges) {
    ranges_.erase(std::ranges::min_element(ranges_, {}, &Waste::skipped));
  }
  ranges_.push_back({std::move(keys), skipped});
  has_news_ = true;
}

// Ranges share the memtables and the upper levels, so several may pay for what none does alone.
std::vector<KeyRange> TombstoneTracker::take_worthwhile(
    const std::vector<rocksdb::LiveFileMetaData>& tables, uint64_t fixed_bytes) {
  const std::lock_guard lock(mutex_);
  has_news_ = false;
  std::ranges::sort(ranges_, std::greater(), &Waste::skipped);
  std::vector<bool> counted(tables.size());
  uint64_t cost = fixed_bytes;
  uint64_t gain = 0;
  size_t worthwhile = 0;
  for (size_t i = 0; i < ranges_.size(); ++i) {
    const KeyRange& keys = ranges_[i].keys;
    gain += ranges_[i].skipped * kBytesPerSkip;
    for (size_t t = 0; t < tables.size(); ++t) {
      if (counted[t] || tables[t].largestkey < keys.from || tables[t].smallestkey >= keys.to) {
        continue;
      }
      counted[t] = true;
      cost += tables[t].size;
    }
    if (gain >= cost) worthwhile = i + 1;
  }
  std::vector<KeyRange> taken(worthwhile);
  for (size_t i = 0; i < worthwhile; ++i) taken[i] = std::move(ranges_[i].keys);
  ranges_.erase(ranges_.begin(), ranges_.begin() + static_cast<std::ptrdiff_t>(worthwhile));
  return taken;
}

}  // namespace grey::rocks
