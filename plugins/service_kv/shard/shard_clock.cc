#include "shard/shard_clock.h"

#include "grey/glue/wire.h"
#include "shard/command_type.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

// Among the service's own records.
constexpr char kClockKind = 0x10;
constexpr char kTimerKind = 0x11;
constexpr uint8_t kClockVersion = 1;

constexpr uint8_t kTimeVersion = 1;
constexpr uint8_t kSweepVersion = 1;

std::string key_of_kind(char kind) {
  return {static_cast<char>(kMetadataPrefix), kind};
}

Status newer(const char* what) {
  return make_status(StatusCode::incompatible, what);
}

Buffer buffer_of(const std::string& bytes) {
  return Buffer::copy_of(bytes);
}

// What all of these commands begin with.
bool has_header(WireReader* reader, uint8_t version, uint8_t flags) {
  reader->number<uint8_t>();  // the type
  const bool known = reader->number<uint8_t>() == version;
  const bool plain = reader->number<uint8_t>() == flags && reader->number<uint8_t>() == 0;
  return known && plain;
}

}  // namespace

std::string clock_key() {
  return key_of_kind(kClockKind);
}

std::string encode_clock(ShardTime now) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kClockVersion);
  writer.number(now);
  return bytes;
}

Status decode_clock(ByteView bytes, ShardTime* now) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  *now = reader.number<uint64_t>();
  if (reader.ok() && version != kClockVersion) {
    return newer("the shard clock was written by a newer version; upgrade this node");
  }
  return reader.done() && *now != 0 ? ok_status()
                                    : make_status(StatusCode::corruption, "malformed shard clock");
}

std::string timer_bound(ShardTime expires) {
  std::string key = key_of_kind(kTimerKind);
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(expires >> shift));
  return key;
}

std::string timer_key(ShardTime expires, ByteView key) {
  std::string timer = timer_bound(expires);
  timer.push_back(static_cast<char>(DueKind::key));
  return timer.append(text_of(key));
}

std::string lease_timer_key(ShardTime expires, DueKind kind, const LeaseId& id) {
  return (timer_bound(expires) + static_cast<char>(kind)).append(text_of(view_of_lease(id)));
}

bool decode_timer_key(ByteView engine_key, DueKey* out) {
  WireReader reader(engine_key);
  const std::string_view prefix = text_of(reader.raw(2));
  const ByteView time = reader.raw(8);
  out->kind = static_cast<DueKind>(reader.number<uint8_t>());
  const bool of_key = out->kind == DueKind::key;
  out->lease = of_key ? kNoLease : read_lease_id(&reader);
  const ByteView key = reader.rest();
  if (!reader.ok() || prefix != key_of_kind(kTimerKind) || out->kind > DueKind::ended_lease ||
      of_key == (key.size == 0)) {
    return false;
  }
  out->expires = 0;
  for (uint64_t i = 0; i < time.size; ++i) out->expires = out->expires << 8 | time.data[i];
  out->key = string_of(key);
  return true;
}

Buffer encode_time(ShardTime stamp) {
  std::string bytes;
  WireWriter writer(&bytes);
  for (const uint8_t byte :
       {static_cast<uint8_t>(CommandType::time), kTimeVersion, kStamped, uint8_t{0}})
    writer.number(byte);
  writer.number(stamp);
  return buffer_of(bytes);
}

Status decode_time(ByteView bytes, ShardTime* stamp) {
  WireReader reader(bytes);
  const bool known = has_header(&reader, kTimeVersion, kStamped);
  *stamp = reader.number<uint64_t>();
  if (!known && reader.ok()) {
    return newer("the log contains a clock entry from a newer version; upgrade this node");
  }
  return reader.done() ? ok_status() : make_status(StatusCode::corruption, "malformed clock entry");
}

Buffer encode_sweep(ShardTime stamp, const std::vector<DueKey>& due) {
  std::string bytes;
  WireWriter writer(&bytes);
  for (const uint8_t byte :
       {static_cast<uint8_t>(CommandType::sweep), kSweepVersion, kStamped, uint8_t{0}})
    writer.number(byte);
  writer.number(stamp);
  writer.number(static_cast<uint32_t>(due.size()));
  for (const DueKey& next : due) {
    writer.number(static_cast<uint8_t>(next.kind));
    writer.number(next.expires);
    writer.raw(view_of_lease(next.lease));
    writer.text(next.key);
  }
  return buffer_of(bytes);
}

Status decode_sweep(ByteView bytes, ShardTime* stamp, std::vector<DueKey>* due) {
  due->clear();
  WireReader reader(bytes);
  bool known = has_header(&reader, kSweepVersion, kStamped);
  *stamp = reader.number<uint64_t>();
  const auto count = reader.number<uint32_t>();
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    DueKey next;
    next.kind = static_cast<DueKind>(reader.number<uint8_t>());
    next.expires = reader.number<uint64_t>();
    next.lease = read_lease_id(&reader);
    next.key = reader.text();
    known = known && next.kind <= DueKind::emptied_lease &&
            (next.kind != DueKind::key || next.lease == kNoLease);
    const bool has_key = next.kind == DueKind::key || next.kind == DueKind::attachment;
    if (known && (next.expires == 0 || next.key.empty() == has_key)) reader.spoil();
    due->push_back(std::move(next));
  }
  if (!known && reader.ok()) {
    return newer("the log contains an expiry entry from a newer version; upgrade this node");
  }
  return reader.done() ? ok_status()
                       : make_status(StatusCode::corruption, "malformed expiry entry");
}

}  // namespace grey::kv
