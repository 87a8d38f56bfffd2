// From key to shard, as Redis Cluster does it, so that its clients' hash tags mean the same here.
#ifndef GREY_SERVICE_KV_SLOTS_H_
#define GREY_SERVICE_KV_SLOTS_H_

#include <cstdint>
#include <optional>

#include "grey/bytes.h"

namespace grey::kv {

inline constexpr uint32_t kSlots = 16384;

struct SlotRange {
  uint32_t begin = 0;
  uint32_t end = 0;  // exclusive

  uint32_t size() const { return end - begin; }
  bool contains(uint32_t slot) const { return slot >= begin && slot < end; }
  bool operator==(const SlotRange&) const = default;
};

// CRC-16/XMODEM.
uint16_t crc16(ByteView bytes);

// The slot of a key: of what stands between its first '{' and the next '}' if that is not empty,
// else of all of it.
uint32_t slot_of(ByteView key);

// The shard of a key in a cluster that has just been bootstrapped with `shards` (1 to kSlots).
// A running cluster has a ShardMap instead.
uint32_t shard_of(ByteView key, uint32_t shards);

// The slot of all keys from `start` to before `end`, if they must share a hash tag. An empty `end`
// is no limit.
std::optional<uint32_t> slot_of_range(ByteView start, ByteView end);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SLOTS_H_
