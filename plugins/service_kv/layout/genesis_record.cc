#include "layout/genesis_record.h"

#include <algorithm>

#include "grey/glue/crc32c.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMagic = 0x4E454747;  // "GGEN"
// Each is written only where it is needed.
constexpr uint8_t kPlain = 1;
constexpr uint8_t kWithBackup = 2;
constexpr uint8_t kAdded = 3;
constexpr uint8_t kWithRevisions = 4;   // kWithBackup, and a RevisionStart
constexpr uint8_t kGenesisVersion = 5;  // kAdded, and a lead
constexpr uint32_t kMostMembers = 1024;

uint8_t version_for(const GenesisRecord& record) {
  if (record.admission.number != 0) return record.revisions.lead != 0 ? kGenesisVersion : kAdded;
  if (record.settings.restored.begin_index == 0) return kPlain;
  return record.revisions.first != 0 ? kWithRevisions : kWithBackup;
}

bool decode_members(WireReader* reader, bool founders, GenesisRecord* out) {
  const uint32_t count = reader->number<uint32_t>();
  if (founders ? count != out->settings.nodes() : count > kMostMembers) return false;
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    ClusterMember member;
    member.number = reader->number<uint32_t>();
    member.node_id = std::string(reader->text());
    const ByteView instance = reader->raw(16);
    if (reader->ok()) std::copy_n(instance.data, 16, member.instance.begin());
    member.raft_address = std::string(reader->text());
    member.api_address = std::string(reader->text());
    if ((founders && member.number != i + 1) || member.node_id.empty()) return false;
    out->members.push_back(std::move(member));
  }
  return reader->ok();
}

}  // namespace

std::string uuid_text(const Uuid& uuid) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string text;
  for (size_t i = 0; i < uuid.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) text.push_back('-');
    text.push_back(kDigits[uuid[i] >> 4]);
    text.push_back(kDigits[uuid[i] & 15]);
  }
  return text;
}

Uuid uuid_of(const uint8_t bytes[16]) {
  Uuid uuid;
  std::copy_n(bytes, 16, uuid.begin());
  return uuid;
}

const ClusterMember* GenesisRecord::member(uint32_t number) const {
  const auto found = std::find_if(members.begin(), members.end(),
                                  [number](const auto& each) { return each.number == number; });
  return found == members.end() ? nullptr : &*found;
}

std::vector<uint8_t> encode_genesis_record(const GenesisRecord& record) {
  std::vector<uint8_t> out;
  WireWriter writer(&out);
  writer.number<uint32_t>(kMagic);
  const bool restored = record.settings.restored.begin_index != 0;
  const bool added = record.admission.number != 0;
  const uint8_t version = version_for(record);
  writer.number(version);
  writer.raw({record.cluster_id.data(), record.cluster_id.size()});
  encode_settings(record.settings, &writer);
  writer.number<uint32_t>(static_cast<uint32_t>(record.members.size()));
  for (const ClusterMember& member : record.members) {
    writer.number<uint32_t>(member.number);
    writer.text(member.node_id);
    writer.raw({member.instance.data(), member.instance.size()});
    writer.text(member.raft_address);
    writer.text(member.api_address);
  }
  if (added) {
    writer.number(record.admission.number);
    writer.number(record.admission.control_replica);
  } else if (restored) {
    encode_restored(record.settings.restored, &writer);
  }
  if (version == kWithRevisions) writer.number(record.revisions.first);
  if (version >= kWithRevisions) writer.number(record.revisions.lead);
  writer.number<uint32_t>(crc32c({out.data(), out.size()}));
  return out;
}

Status decode_genesis_record(ByteView bytes, GenesisRecord* out) {
  *out = GenesisRecord{};
  if (bytes.size < 9) return make_status(StatusCode::corruption, "truncated");
  const ByteView body{bytes.data, bytes.size - 4};
  if (WireReader({bytes.data + body.size, 4}).number<uint32_t>() != crc32c(body)) {
    return make_status(StatusCode::corruption, "bad checksum");
  }
  WireReader reader(body);
  if (reader.number<uint32_t>() != kMagic)
    return make_status(StatusCode::corruption, "not a bootstrap record");
  const auto version = reader.number<uint8_t>();
  if (version < kPlain || version > kGenesisVersion) {
    return make_status(StatusCode::incompatible, "written by a newer version");
  }
  const ByteView id = reader.raw(16);
  if (reader.ok()) std::copy_n(id.data, 16, out->cluster_id.begin());
  const bool added = version == kAdded || version == kGenesisVersion;
  bool sound = decode_settings(&reader, &out->settings) && decode_members(&reader, !added, out);
  if (version == kWithBackup || version == kWithRevisions) {
    sound = sound && decode_restored(&reader, &out->settings.restored);
  }
  if (added) {
    out->admission.number = reader.number<uint32_t>();
    out->admission.control_replica = reader.number<uint64_t>();
    sound = sound && out->admission.number != 0 && out->admission.control_replica != 0;
  }
  if (version == kWithRevisions) out->revisions.first = reader.number<uint64_t>();
  if (version >= kWithRevisions) out->revisions.lead = reader.number<uint64_t>();
  if (!sound || !reader.done() || out->cluster_id == kNoUuid) {
    return make_status(StatusCode::corruption, "malformed bootstrap record");
  }
  return ok_status();
}

}  // namespace grey::kv
