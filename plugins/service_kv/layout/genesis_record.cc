#include "layout/genesis_record.h"

#include <algorithm>

#include "layout/checksummed.h"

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

bool lists_founders(const GenesisRecord& record) {
  uint32_t number = 0;
  const auto is_next = [&number](const ClusterMember& each) { return each.number == ++number; };
  return record.members.size() == record.settings.nodes() &&
         std::ranges::all_of(record.members, is_next);
}

constexpr auto kGenesisMemberFields = [](auto& codec, Is<ClusterMember> auto& member) {
  codec(member.number, member.node_id, member.instance, member.raft_address, member.api_address);
  codec.require(!member.node_id.empty());
};

constexpr auto kGenesisFields = [](auto& codec, auto& version, Is<GenesisRecord> auto& record) {
  codec.constant(kMagic);
  codec(version, record.cluster_id);
  codec.require(record.cluster_id != kNoUuid);
  kSettingsFields(codec, record.settings);
  codec.list(record.members, kGenesisMemberFields, kMostMembers);
  if (version == kAdded || version == kGenesisVersion) {
    codec(record.admission.number, record.admission.control_replica);
    codec.require(record.admission.number != 0 && record.admission.control_replica != 0);
  } else {
    codec.require(lists_founders(record));
    if (version != kPlain) kRestoredFromFields(codec, record.settings.restored);
  }
  if (version == kWithRevisions) codec(record.revisions.first);
  if (version >= kWithRevisions) codec(record.revisions.lead);
};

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
  const uint8_t version = version_for(record);
  return with_checksum(encode_fields<std::vector<uint8_t>>(kGenesisFields, version, record));
}

Status decode_genesis_record(ByteView bytes, GenesisRecord* out) {
  *out = GenesisRecord{};
  if (bytes.size < 9) return make_status(StatusCode::corruption, "truncated");
  const std::optional<ByteView> body = without_checksum(bytes);
  if (!body) return make_status(StatusCode::corruption, "bad checksum");
  WireReader reader(*body);
  if (reader.number<uint32_t>() != kMagic)
    return make_status(StatusCode::corruption, "not a bootstrap record");
  auto version = reader.number<uint8_t>();
  if (version < kPlain || version > kGenesisVersion) {
    return make_status(StatusCode::incompatible, "written by a newer version");
  }
  if (!decode_fields(*body, kGenesisFields, &version, out)) {
    return make_status(StatusCode::corruption, "malformed bootstrap record");
  }
  return ok_status();
}

}  // namespace grey::kv
