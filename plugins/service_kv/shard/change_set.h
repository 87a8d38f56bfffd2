// The events of one log entry, or of one transaction within it: the unit in which history is stored
// and sent (docs/formats/watch.md).
#ifndef GREY_SERVICE_KV_CHANGE_SET_H_
#define GREY_SERVICE_KV_CHANGE_SET_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "grey/kv_watch.h"
#include "shard/txn_id.h"

namespace grey::kv {

// A place in a shard's history: an entry's revision, and the number of a change set in that entry.
using HistoryPosition = uint64_t;
inline constexpr uint32_t kChangeSetBits = 13;  // an entry resolves at most kMaxOpenLocks
inline constexpr uint64_t kEndOfEntry = (uint64_t{1} << kChangeSetBits) - 1;

constexpr HistoryPosition history_position(uint64_t revision, uint64_t set = kEndOfEntry) {
  return revision << kChangeSetBits | set;
}

// The cross-shard transaction that a change set is a part of.
struct ChangeOrigin {
  uint32_t shards = 0;  // 0: none
  TxnId id;
};

// Keys and values are borrowed.
struct ChangeSet {
  ChangeOrigin origin;
  std::vector<KvEvent> events;
};

// The keys that a watch selects.
struct KeyFilter {
  std::string key;
  bool is_prefix = true;

  bool matches(std::string_view other) const {
    return is_prefix ? other.starts_with(key) : other == key;
  }
};

// Encodes the events that match. Empty if none does.
std::string encode_change_set(const ChangeSet& set, const KeyFilter& filter);
bool decode_change_set(ByteView bytes, ChangeSet* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CHANGE_SET_H_
