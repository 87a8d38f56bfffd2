// Finds the watches that a key matches.
#ifndef GREY_SERVICE_KV_WATCH_INDEX_H_
#define GREY_SERVICE_KV_WATCH_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "shard/change_set.h"

namespace grey::kv {

class Watch;

class WatchIndex {
 public:
  // `id` orders the watches of one filter.
  void add(const KeyFilter& filter, uint64_t id, Watch* watch) {
    (filter.is_prefix ? prefixes_ : keys_)[filter.key].emplace(id, watch);
    if (filter.is_prefix) ++prefix_sizes_[filter.key.size()];
  }

  void remove(const KeyFilter& filter, uint64_t id) {
    Filters& filters = filter.is_prefix ? prefixes_ : keys_;
    const auto found = filters.find(filter.key);
    found->second.erase(id);
    if (found->second.empty()) filters.erase(found);
    if (filter.is_prefix && --prefix_sizes_.at(filter.key.size()) == 0) {
      prefix_sizes_.erase(filter.key.size());
    }
  }

  // `visit` must not change the index.
  template <typename Visit>
  void for_each_match(std::string_view key, Visit visit) const {
    const auto visit_all = [&visit](const Filters& filters, std::string_view text) {
      const auto found = filters.find(text);
      if (found == filters.end()) return;
      for (const auto& [id, watch] : found->second) visit(watch);
    };
    visit_all(keys_, key);
    for (const auto& [size, count] : prefix_sizes_) {
      if (size > key.size()) break;
      visit_all(prefixes_, key.substr(0, size));
    }
  }

 private:
  using Filters = std::map<std::string, std::map<uint64_t, Watch*>, std::less<>>;

  Filters keys_;
  Filters prefixes_;
  std::map<size_t, uint64_t> prefix_sizes_;  // how many watches have each
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_INDEX_H_
