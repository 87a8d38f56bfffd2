// Finds the key intervals that contain any of some keys.
#ifndef GREY_SERVICE_KV_VERSIONED_INTERVAL_INDEX_H_
#define GREY_SERVICE_KV_VERSIONED_INTERVAL_INDEX_H_

#include <algorithm>
#include <cstdint>
#include <ext/pb_ds/assoc_container.hpp>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include "versioned/key_interval.h"

namespace grey::kv {

// An interval tree: it is ordered by start, and each node knows the highest end below it. Unlike an
// interval map, it takes one node for each interval however they overlap, and copies no key.
class IntervalIndex {
 public:
  // It borrows the interval until remove(). The number must be unique.
  void add(const KeyInterval* keys, uint64_t number) { tree_.insert({keys, number}); }
  void remove(const KeyInterval* keys, uint64_t number) { tree_.erase({keys, number}); }

  // The numbers of those that contain one of the keys, each once and in no particular order.
  std::vector<uint64_t> find(std::span<const std::string_view> sorted_keys) const {
    std::vector<uint64_t> found;
    collect(tree_.node_begin(), sorted_keys, &found);
    return found;
  }

 private:
  struct Entry {
    const KeyInterval* keys;
    uint64_t number;

    bool operator<(const Entry& other) const {
      return std::tie(keys->start, number) < std::tie(other.keys->start, other.number);
    }
  };

  template <typename ConstNode, typename Node, typename Less, typename Allocator>
  struct HighestEnd {
    using metadata_type = const KeyInterval*;

    void operator()(Node node, ConstNode none) const {
      metadata_type highest = (*node)->keys;
      for (const Node child : {node.get_l_child(), node.get_r_child()}) {
        if (child != none && highest->ends_before(*child.get_metadata())) {
          highest = child.get_metadata();
        }
      }
      const_cast<metadata_type&>(node.get_metadata()) = highest;  // the library's convention
    }
  };
  using Tree = __gnu_pbds::tree<Entry, __gnu_pbds::null_type, std::less<>, __gnu_pbds::rb_tree_tag,
                                HighestEnd>;

  void collect(Tree::node_const_iterator node, std::span<const std::string_view> keys,
               std::vector<uint64_t>* found) const {
    for (; node != tree_.node_end(); node = node.get_r_child()) {
      const std::string_view end = node.get_metadata()->end;
      if (!end.empty()) keys = {keys.begin(), std::ranges::lower_bound(keys, end)};
      if (keys.empty()) return;
      collect(node.get_l_child(), keys, found);
      const Entry& entry = **node;
      keys = {std::ranges::lower_bound(keys, std::string_view(entry.keys->start)), keys.end()};
      if (keys.empty()) return;
      if (entry.keys->contains(keys.front())) found->push_back(entry.number);
    }
  }

  Tree tree_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_INTERVAL_INDEX_H_
