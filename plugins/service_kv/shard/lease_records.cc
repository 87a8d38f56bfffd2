#include "shard/lease_records.h"

#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint8_t kLeaseRecordVersion = 1;
constexpr char kLeaseKind = 0x50;
constexpr char kAttachmentKind = 0x51;
constexpr char kLeaseCountKind = 0x52;

std::string lease_record_prefix(char kind) {
  return {static_cast<char>(kMetadataPrefix), kind};
}

Status lease_record_status(uint8_t version, const WireReader& reader) {
  if (version > kLeaseRecordVersion) {
    return make_status(StatusCode::incompatible,
                       "a lease record was written by a newer version; upgrade this node");
  }
  if (version == kLeaseRecordVersion && reader.done()) return ok_status();
  return make_status(StatusCode::corruption, "malformed lease record");
}

}  // namespace

std::string lease_key(const LeaseId& id) {
  return lease_record_prefix(kLeaseKind).append(text_of(view_of_lease(id)));
}

std::string attachment_key(const LeaseId& id, ByteView key) {
  return lease_record_prefix(kAttachmentKind)
      .append(text_of(view_of_lease(id)))
      .append(text_of(key));
}

std::string lease_count_key() {
  return lease_record_prefix(kLeaseCountKind);
}

void write_groups(const std::vector<uint32_t>& groups, WireWriter<>* writer) {
  writer->number(static_cast<uint32_t>(groups.size()));
  for (const uint32_t group : groups) writer->number(group);
}

std::vector<uint32_t> read_groups(WireReader* reader) {
  std::vector<uint32_t> groups;
  for (auto count = reader->number<uint32_t>(); count != 0 && reader->ok(); --count) {
    groups.push_back(reader->number<uint32_t>());
  }
  return groups;
}

std::string encode_lease(const LeaseRecord& lease) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kLeaseRecordVersion);
  writer.number(static_cast<uint8_t>(lease.home));
  writer.number(static_cast<uint8_t>(lease.state));
  writer.number(lease.timer);
  writer.number(lease.expires);
  writer.text(lease.owner);
  write_groups(lease.groups, &writer);
  if (lease.state == LeaseState::pending) writer.number(lease.created);
  return bytes;
}

Status decode_lease(ByteView bytes, LeaseRecord* out) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  out->home = reader.number<uint8_t>() != 0;
  out->state = static_cast<LeaseState>(reader.number<uint8_t>());
  out->timer = reader.number<uint64_t>();
  out->expires = reader.number<uint64_t>();
  out->owner = reader.text();
  out->groups = read_groups(&reader);
  out->created = out->state == LeaseState::pending ? reader.number<uint64_t>() : 0;
  if (out->state > LeaseState::deleting) reader.spoil();
  return lease_record_status(version, reader);
}

std::string encode_lease_count(uint64_t count) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kLeaseRecordVersion);
  writer.number(count);
  return bytes;
}

Status decode_lease_count(ByteView bytes, uint64_t* out) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  *out = reader.number<uint64_t>();
  return lease_record_status(version, reader);
}

}  // namespace grey::kv
