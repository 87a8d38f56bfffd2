// Filters, sorts and limits the keys of a range operation, in bounded memory.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_RANGE_COLLECTOR_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_RANGE_COLLECTOR_H_

#include <compare>
#include <cstdint>
#include <vector>

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

std::strong_ordering compare_items(KvVersionedField field, const KvVersionedItem& left,
                                   const KvVersionedItem& right);

class RangeCollector {
 public:
  RangeCollector(KeyspaceRun* run, const KvVersionedOperation& operation);

  // Whether the items are the first keys of the range.
  bool takes_first_keys() const { return !sorts_ && !filters_; }
  // Whether further keys only need to be counted.
  bool is_full() const { return kept_.size() >= capacity_; }
  // Whether a range with kKvInParts may end here.
  bool fills_a_part() const;
  // Of the next page.
  uint32_t wanted_keys() const;
  uint32_t wanted_value_bytes() const;

  // In key order.
  void add(EngineRecord record);
  // Counts keys that were not read. Only if takes_first_keys().
  void skip(uint64_t keys);
  uint64_t count() const { return count_; }
  // Adds the items to the reply, and sets `count` and `more`.
  void finish(KvVersionedResult* result);

 private:
  bool passes_filters(const KvVersionedItem& item) const;
  void keep_best();

  KeyspaceRun* const run_;
  const KvVersionedOperation& operation_;
  const bool sorts_;
  const bool filters_;
  const bool needs_values_;
  uint64_t limit_;
  uint64_t capacity_;
  std::vector<EngineRecord> kept_;
  uint64_t added_bytes_ = 0;
  uint64_t count_ = 0;
  uint64_t matches_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_RANGE_COLLECTOR_H_
