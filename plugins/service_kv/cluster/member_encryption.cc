#include "cluster/member_encryption.h"

#include "grey/encryption.h"
#include "grey/peers.h"
#include "layout/required_encryption.h"

namespace grey::kv {
namespace {

bool encrypts_own_data(Host* host) {
  return static_cast<bool>(query_interface<DataKeys>(host));
}

uint64_t encryption_of_peer(Host* host, uint32_t number) {
  PeerInfo info{};
  info.struct_size = sizeof(info);
  return host->peers()->info(number, &info) ? info.encryption : uint64_t{kPeerEncryptionUnknown};
}

}  // namespace

MemberEncryption member_encryption(Host* host, const ControlState& state, uint32_t own_number) {
  const uint64_t own = encrypts_own_data(host) ? kPeerEncryptionOn : kPeerEncryptionOff;
  MemberEncryption out;
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    const uint64_t encryption = number == own_number ? own : encryption_of_peer(host, number);
    if (encryption == kPeerEncryptionOn) {
      out.on.insert(number);
    } else {
      (encryption == kPeerEncryptionOff ? out.off : out.unknown).insert(number);
    }
  }
  return out;
}

std::string why_not_require_encryption(const ControlState& state, const MemberEncryption& members) {
  if (!members.off.empty()) {
    return state.member(*members.off.begin())->node_id +
           " does not encrypt its data; first set security.encryption.key_provider on all members";
  }
  if (members.unknown.empty()) return "";
  return "it is unknown whether " + state.member(*members.unknown.begin())->node_id +
         " encrypts its data; start it, or remove it from the cluster";
}

EncryptionRule::EncryptionRule(Host* host)
    : host_(host),
      enabled_(Ref<Instrument>::adopt(host->meter()->instrument(
          MetricKind::gauge, "grey_encryption_enabled",
          "1 if this node uses encryption at rest, otherwise 0.", "", nullptr, 0))) {
  enabled_->set(encrypts_own_data(host) ? 1 : 0);
}

void EncryptionRule::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (const auto rule = query_interface<PeerEncryptionRule>(host_->peers())) {
    rule->require_encryption(requires_encryption(*topology->control));
  }
}

}  // namespace grey::kv
