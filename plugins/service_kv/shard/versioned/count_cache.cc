#include "shard/versioned/count_cache.h"

#include <algorithm>

namespace grey::kv {
namespace {

constexpr size_t kCachedListings = 8;
constexpr size_t kMarksPerListing = 1024;
constexpr size_t kMaxMarkKeyBytes = 512;
constexpr uint64_t kMinCachedKeys = 1024;

// The next count may start anywhere, so the remaining marks still cover the whole range.
void drop_every_second(std::map<std::string, uint64_t>* marks) {
  auto mark = marks->begin();
  // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): && fixes the order of evaluation
  while (mark != marks->end() && ++mark != marks->end()) mark = marks->erase(mark);
}

}  // namespace

std::optional<CountCache::Mark> CountCache::find(const Listing& listing,
                                                 const std::string& key) const {
  for (const auto& [known, marks] : listings_) {
    if (known != listing) continue;
    const auto found = marks.lower_bound(key);
    if (found != marks.end()) return *found;
  }
  return std::nullopt;
}

void CountCache::store(const Listing& listing, const std::vector<Mark>& passed, uint64_t total) {
  if (total < kMinCachedKeys) return;
  auto found = std::ranges::find(listings_, listing, [](const auto& each) { return each.first; });
  if (found == listings_.end()) {
    if (listings_.size() == kCachedListings) listings_.pop_front();
    found = listings_.insert(listings_.end(), {listing, {}});
  }
  std::map<std::string, uint64_t>& marks = found->second;
  const size_t stride = passed.size() / (kMarksPerListing / 2) + 1;
  if (marks.size() + passed.size() / stride >= kMarksPerListing) drop_every_second(&marks);
  for (size_t i = 0; i < passed.size(); i += stride) {
    if (passed[i].first.size() <= kMaxMarkKeyBytes)
      marks[passed[i].first] = total - passed[i].second;
  }
}

}  // namespace grey::kv
