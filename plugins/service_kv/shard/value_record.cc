#include "shard/value_record.h"

#include "grey/glue/wire.h"

#include <cstring>

namespace grey::kv {
namespace {

constexpr uint64_t kRevisionOffset = 2;

}  // namespace

void encode_value_record(const ValueRecord& record, uint8_t* out) {
  WireMemory memory(out);
  WireWriter writer(&memory);
  const bool leased = record.lease != kNoLease;
  writer.number(leased ? kValueRecordVersion : uint8_t{1});
  writer.number(static_cast<uint8_t>(leased));
  writer.number(record.revision);
  writer.number(record.expires_ms);
  if (leased) writer.raw(view_of_lease(record.lease));
  writer.raw(record.value);
}

Status decode_value_record(ByteView bytes, ValueRecord* out) {
  WireReader reader(bytes);
  const uint8_t version = reader.number<uint8_t>();
  const uint8_t flags = reader.number<uint8_t>();
  out->revision = reader.number<uint64_t>();
  out->expires_ms = reader.number<uint64_t>();
  const bool leased = version == kValueRecordVersion && flags == 1;
  out->lease = leased ? read_lease_id(&reader) : kNoLease;
  if (leased && out->lease == kNoLease) reader.spoil();
  out->value = reader.rest();
  if (!reader.ok()) return make_status(StatusCode::corruption, "truncated value record");
  if (!leased && (version != 1 || flags != 0)) {
    return make_status(StatusCode::incompatible,
                       "a value record was written by a newer version; upgrade this node");
  }
  return ok_status();
}

uint64_t stored_revision(ByteView record) {
  if (record.size < kRevisionOffset + sizeof(uint64_t)) return 0;
  return WireReader({record.data + kRevisionOffset, sizeof(uint64_t)}).number<uint64_t>();
}

void set_stored_revision(uint64_t revision, uint8_t* record) {
  WireMemory memory(record + kRevisionOffset);
  WireWriter(&memory).number(revision);
}

}  // namespace grey::kv
