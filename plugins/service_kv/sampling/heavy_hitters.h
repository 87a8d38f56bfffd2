// The most frequent names of a weighted sample, in constant memory: the Space-Saving algorithm of
// Metwally, Agrawal and El Abbadi. It retains every name with more than 1/kCapacity of the weight.
#ifndef GREY_SERVICE_KV_SAMPLING_HEAVY_HITTERS_H_
#define GREY_SERVICE_KV_SAMPLING_HEAVY_HITTERS_H_

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "request/shard_load.h"

namespace grey::kv {

template <typename Name>
class HeavyHitters {
 public:
  static constexpr size_t kCapacity = 128;

  struct Entry {
    Name name;
    uint64_t priority = 0;  // its weight plus the priority of the entry that it replaced
    LoadCounts counts;      // since it entered the table
  };

  void add(Name name, bool is_write, uint64_t weight) {
    auto entry = std::find_if(entries_.begin(), entries_.end(),
                              [&name](const Entry& each) { return each.name == name; });
    const bool is_new = entry == entries_.end();
    if (is_new) {
      entry = free_entry();
      entry->name = std::move(name);
      entry->counts = {};
    }
    entry->priority += weight;
    // A first sample proves only one operation. With its full weight, rare names would look busy.
    (is_write ? entry->counts.writes : entry->counts.reads) += is_new ? 1 : weight;
  }

  const std::vector<Entry>& entries() const { return entries_; }

 private:
  typename std::vector<Entry>::iterator free_entry() {
    if (entries_.size() < kCapacity) return entries_.emplace(entries_.end());
    return std::min_element(
        entries_.begin(), entries_.end(),
        [](const Entry& one, const Entry& other) { return one.priority < other.priority; });
  }

  std::vector<Entry> entries_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SAMPLING_HEAVY_HITTERS_H_
