// Empties the containers that a shard reuses for each batch.
//
// clear() keeps the capacity. After one large delete, each of a node's many shards would keep
// megabytes that no budget counts.
#ifndef GREY_SERVICE_KV_SHARD_SCRATCH_H_
#define GREY_SERVICE_KV_SHARD_SCRATCH_H_

#include <cstddef>
#include <unordered_map>
#include <vector>

namespace grey::kv {

inline constexpr size_t kKeptScratchElements = 256;

template <typename Element>
void clear_scratch(std::vector<Element>* elements) {
  elements->clear();
  if (elements->capacity() > kKeptScratchElements) std::vector<Element>().swap(*elements);
}

template <typename Key, typename Value>
void clear_scratch(std::unordered_map<Key, Value>* map) {
  map->clear();
  if (map->bucket_count() > kKeptScratchElements) std::unordered_map<Key, Value>().swap(*map);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_SCRATCH_H_
