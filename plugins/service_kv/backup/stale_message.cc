#include "backup/stale_message.h"

#include "layout/message_head.h"

namespace grey::kv {
namespace {

constexpr uint8_t kOutvotedFlag = 1;
constexpr uint8_t kLineageFlag = 2;

std::string write_stale_head(MessageType type, const FenceId& backup) {
  std::string out;
  write_message(type, &out).raw(bytes_of(backup));
  return out;
}

WireReader read_stale_head(MessageType type, ByteView message, FenceId* backup) {
  WireReader reader = read_message(type, message);
  for (uint8_t& byte : *backup) byte = reader.number<uint8_t>();
  return reader;
}

}  // namespace

std::string encode_stale_request(const FenceId& backup) {
  return write_stale_head(MessageType::stale_request, backup);
}

bool decode_stale_request(ByteView message, FenceId* backup) {
  return read_stale_head(MessageType::stale_request, message, backup).done();
}

std::string encode_stale_offer(const StaleOffer& offer) {
  std::string out = write_stale_head(MessageType::stale_offer, offer.backup);
  WireWriter writer(&out);
  writer.number(static_cast<uint8_t>(offer.complete));
  for (const StaleCopy& copy : offer.copies) {
    writer.number(copy.group);
    writer.number(static_cast<uint8_t>(copy.readable));
    writer.number(copy.term);
    writer.number(copy.index);
    writer.number(copy.timestamp_ms);
    writer.number(copy.unconfirmed);
    writer.number(static_cast<uint8_t>((copy.outvoted ? kOutvotedFlag : 0) |
                                       (copy.lineage ? kLineageFlag : 0)));
    if (!copy.lineage) continue;
    writer.number(copy.lineage->slots.begin);
    writer.number(copy.lineage->slots.end);
    writer.number(static_cast<uint8_t>(copy.lineage->committed));
    writer.number(copy.lineage->inherited);
    writer.number(copy.lineage->revision);
  }
  return out;
}

bool decode_stale_offer(ByteView message, StaleOffer* out) {
  WireReader reader = read_stale_head(MessageType::stale_offer, message, &out->backup);
  out->complete = reader.number<uint8_t>() != 0;
  out->copies.clear();
  while (reader.remaining() != 0) {
    StaleCopy& copy = out->copies.emplace_back();
    copy.group = reader.number<uint32_t>();
    copy.readable = reader.number<uint8_t>() != 0;
    copy.term = reader.number<uint64_t>();
    copy.index = reader.number<uint64_t>();
    copy.timestamp_ms = reader.number<uint64_t>();
    copy.unconfirmed = reader.number<uint64_t>();
    const auto flags = reader.number<uint8_t>();
    copy.outvoted = (flags & kOutvotedFlag) != 0;
    if ((flags & kLineageFlag) == 0) continue;
    const SlotRange slots{reader.number<uint32_t>(), reader.number<uint32_t>()};
    if (slots.begin >= slots.end || slots.end > kSlots) reader.spoil();
    copy.lineage = {slots, reader.number<uint8_t>() != 0, reader.number<uint64_t>(),
                    reader.number<uint64_t>()};
  }
  return reader.ok();
}

}  // namespace grey::kv
