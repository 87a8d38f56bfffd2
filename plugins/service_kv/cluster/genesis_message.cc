#include "cluster/genesis_message.h"

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

bool has_record(MessageType type) {
  return type == MessageType::genesis_offer || type == MessageType::invitation ||
         type == MessageType::members_reply;
}

constexpr auto kGenesisStateFields = [](auto& codec, Is<GenesisMessage> auto& message) {
  kSettingsFields(codec, message.settings);
  if (codec.continues(message.settings.restored.begin_index != 0)) {
    kRestoredFromFields(codec, message.settings.restored);
  }
  if (!codec.continues(message.revisions.wall_ms != 0)) return;
  codec(message.revisions.wall_ms, message.revisions.minimum);
  codec.require(message.revisions.minimum <= kHighestMinRevision);
};

// `record` is the encoded GenesisRecord, if the type has one.
constexpr auto kGenesisMessageFields = [](auto& codec, Is<GenesisMessage> auto& message,
                                          Is<ByteView> auto& record) {
  codec.enumerator(message.type, MessageType::members_reply);
  codec.require(message.type >= MessageType::genesis_state);
  codec.constant(kMessageVersion);
  if (has_record(message.type)) return codec.rest(record);
  codec(message.cluster_id);
  if (message.type == MessageType::genesis_state) kGenesisStateFields(codec, message);
};

}  // namespace

std::vector<uint8_t> encode_genesis_message(const GenesisMessage& message) {
  std::vector<uint8_t> record;
  if (has_record(message.type)) record = encode_genesis_record(message.record);
  return encode_fields<std::vector<uint8_t>>(kGenesisMessageFields, message,
                                             ByteView{record.data(), record.size()});
}

bool decode_genesis_message(ByteView bytes, GenesisMessage* out) {
  *out = {};
  ByteView record{};
  return decode_fields(bytes, kGenesisMessageFields, out, &record) &&
         (!has_record(out->type) || decode_genesis_record(record, &out->record).ok());
}

}  // namespace grey::kv
