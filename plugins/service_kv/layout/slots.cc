#include "layout/slots.h"

#include <string>

#include "grey/backup/slots.h"
#include "grey/glue/bytes.h"

namespace grey::kv {

static_assert(kSlots == backup::kSlotCount);

uint16_t crc16(ByteView bytes) {
  return backup::crc16(bytes);
}

uint32_t slot_of(ByteView key) {
  return backup::key_slot(key);
}

uint32_t shard_of(ByteView key, uint32_t shards) {
  return slot_of(key) * shards / kSlots;
}

std::optional<uint32_t> slot_of_range(ByteView start, ByteView end) {
  const ByteView tag = backup::hashed_part(start);
  if (tag.size == start.size || end.size == 0) return std::nullopt;
  // The first key after all that begin like `start` up to its closing brace.
  std::string limit =
      string_of({start.data, static_cast<uint64_t>(tag.data + tag.size - start.data)});
  limit.push_back('}' + 1);
  if (text_of(end) > limit) return std::nullopt;
  return slot_of(start);
}

}  // namespace grey::kv
