#include "shard/change_set.h"

#include <algorithm>

#include "shard/lease_id.h"

namespace grey::kv {
namespace {

constexpr size_t kUsualHeaderBytes = 64;

}  // namespace

std::string encode_change_set(const ChangeSet& set, const KeyFilter& filter) {
  std::string bytes;
  WireWriter writer(&bytes);
  for (const KvEvent& event : set.events) {
    if (!filter.matches(text_of(event.key))) continue;
    if (bytes.empty()) {
      bytes.reserve(kUsualHeaderBytes + event.key.size + event.value.size);
      writer.number(static_cast<uint16_t>(set.origin.shards));
      if (set.origin.shards != 0) write_txn_id(set.origin.id, &writer);
    }
    writer.number(static_cast<uint8_t>(event.type));
    write_optional_lease(lease_id_at(event.lease), &writer);
    writer.number(event.revision);
    writer.number(event.ttl_ms);
    writer.bytes(event.key);
    writer.bytes(event.value);
  }
  return bytes;
}

bool decode_change_set(ByteView bytes, ChangeSet* out) {
  WireReader reader(bytes);
  *out = {};
  out->origin.shards = reader.number<uint16_t>();
  if (out->origin.shards != 0) out->origin.id = read_txn_id(&reader);
  while (reader.remaining() != 0) {
    KvEvent& event = out->events.emplace_back();
    event.type = static_cast<KvEventType>(reader.number<uint8_t>());
    std::ranges::copy(read_optional_lease(&reader), event.lease);
    event.revision = reader.number<uint64_t>();
    event.ttl_ms = reader.number<uint64_t>();
    event.key = reader.bytes();
    event.value = reader.bytes();
    if (event.type < KvEventType::put || event.type > KvEventType::expired) reader.spoil();
  }
  return reader.done() && !out->events.empty();
}

}  // namespace grey::kv
