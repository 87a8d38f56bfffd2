#include "shard/value_record.h"

#include "grey/glue/wire.h"

#include <cstring>

namespace grey::kv {

void encode_value_record(const ValueRecord& record, uint8_t* out) {
  WireMemory memory(out);
  WireWriter writer(&memory);
  writer.number(kValueRecordVersion);
  writer.number(uint8_t{0});
  writer.number(record.revision);
  writer.number(record.expires_ms);
  writer.raw(record.value);
}

Status decode_value_record(ByteView bytes, ValueRecord* out) {
  WireReader reader(bytes);
  const uint8_t version = reader.number<uint8_t>();
  const uint8_t flags = reader.number<uint8_t>();
  out->revision = reader.number<uint64_t>();
  out->expires_ms = reader.number<uint64_t>();
  out->value = reader.rest();
  if (!reader.ok()) return make_status(StatusCode::corruption, "truncated value record");
  if (version != kValueRecordVersion || flags != 0) {
    return make_status(StatusCode::incompatible,
                       "a value record was written by a newer version; upgrade this node");
  }
  return ok_status();
}

}  // namespace grey::kv
