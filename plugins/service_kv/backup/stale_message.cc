#include "backup/stale_message.h"

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr auto kStaleRequestFields = [](auto& codec, Is<FenceId> auto& backup) {
  codec.header(MessageType::stale_request);
  codec(backup);
};

constexpr auto kStaleCopyFields = [](auto& codec, Is<StaleCopy> auto& copy) {
  codec(copy.group, copy.readable, copy.term, copy.index, copy.timestamp_ms, copy.unconfirmed);
  bool has_lineage = copy.lineage.has_value();
  codec.flags(copy.outvoted, has_lineage);
  if (!has_lineage) return;
  auto& lineage = codec.present(copy.lineage);
  codec(lineage.slots.begin, lineage.slots.end, lineage.committed, lineage.inherited,
        lineage.revision);
  codec.require(lineage.slots.begin < lineage.slots.end && lineage.slots.end <= kSlots);
};

constexpr auto kStaleOfferFields = [](auto& codec, Is<StaleOffer> auto& offer) {
  codec.header(MessageType::stale_offer);
  codec(offer.backup, offer.complete);
  codec.list_to_end(offer.copies, kStaleCopyFields);
};

}  // namespace

std::string encode_stale_request(const FenceId& backup) {
  return encode_fields(kStaleRequestFields, backup);
}

bool decode_stale_request(ByteView message, FenceId* backup) {
  return decode_fields(message, kStaleRequestFields, backup);
}

std::string encode_stale_offer(const StaleOffer& offer) {
  return encode_fields(kStaleOfferFields, offer);
}

bool decode_stale_offer(ByteView message, StaleOffer* out) {
  return decode_fields(message, kStaleOfferFields, out);
}

}  // namespace grey::kv
