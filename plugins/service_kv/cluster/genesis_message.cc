#include "cluster/genesis_message.h"

#include <algorithm>

namespace grey::kv {
namespace {

bool has_record(MessageType type) {
  return type == MessageType::genesis_offer || type == MessageType::invitation ||
         type == MessageType::members_reply;
}

}  // namespace

std::vector<uint8_t> encode_genesis_message(const GenesisMessage& message) {
  std::vector<uint8_t> out;
  WireWriter writer(&out);
  writer.number<uint8_t>(static_cast<uint8_t>(message.type));
  writer.number<uint8_t>(kMessageVersion);
  if (has_record(message.type)) {
    const std::vector<uint8_t> record = encode_genesis_record(message.record);
    writer.raw({record.data(), record.size()});
    return out;
  }
  writer.raw({message.cluster_id.data(), message.cluster_id.size()});
  if (message.type != MessageType::genesis_state) return out;
  encode_settings(message.settings, &writer);
  const RestoredFrom& restored = message.settings.restored;
  if (restored.begin_index != 0) encode_restored(restored, &writer);
  if (message.revisions.wall_ms != 0) {
    writer.number(message.revisions.wall_ms);
    writer.number(message.revisions.minimum);
  }
  return out;
}

bool decode_genesis_message(ByteView bytes, GenesisMessage* out) {
  WireReader reader(bytes);
  out->type = static_cast<MessageType>(reader.number<uint8_t>());
  if (reader.number<uint8_t>() != kMessageVersion) return false;
  if (has_record(out->type)) {
    return decode_genesis_record(reader.rest(), &out->record).ok();
  }
  if (out->type != MessageType::genesis_state && out->type != MessageType::genesis_accept &&
      out->type != MessageType::genesis_commit && out->type != MessageType::members_request) {
    return false;
  }
  const ByteView id = reader.raw(16);
  if (!reader.ok()) return false;
  std::copy_n(id.data, 16, out->cluster_id.begin());
  if (out->type == MessageType::genesis_state) {
    if (!decode_settings(&reader, &out->settings)) return false;
    if (reader.remaining() != 0 && !decode_restored(&reader, &out->settings.restored)) return false;
    if (reader.remaining() != 0) {
      out->revisions = {reader.number<uint64_t>(), reader.number<uint64_t>()};
      if (out->revisions.minimum > kHighestMinRevision) return false;
    }
  }
  return reader.done();
}

}  // namespace grey::kv
