// Which members encrypt their data at rest, and what follows if only some do.
#ifndef GREY_SERVICE_KV_CLUSTER_MEMBER_ENCRYPTION_H_
#define GREY_SERVICE_KV_CLUSTER_MEMBER_ENCRYPTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/peer_encryption.h"
#include "layout/topology.h"
#include "runtime/component.h"

namespace grey::kv {

// It follows a node id.
inline constexpr char kPlaintextWarning[] =
    "does not encrypt its data, although other members do, so it stores its replicas in plaintext";

// By member number, as their latest hellos have said.
struct MemberEncryption {
  std::set<uint32_t> on;
  std::set<uint32_t> off;
  std::set<uint32_t> unknown;

  // Those that expose data which other members protect.
  std::set<uint32_t> exposing() const { return on.empty() ? std::set<uint32_t>() : off; }
};

MemberEncryption member_encryption(Host* host, const ControlState& state, uint32_t own_number);

// Empty if all members encrypt, as require_encryption needs.
std::string why_not_require_encryption(const ControlState& state, const MemberEncryption& members);

// Applies require_encryption to the peer links, which covers a member that returns with an older,
// unencrypted data directory. Admission covers new members. It also exports this node's state.
//
// Links open before the control state is loaded, and after a crash that state can be older than the
// setting. A file therefore remembers the setting, and the control revision at which it was seen.
class EncryptionRule final : public JobComponent {
 public:
  explicit EncryptionRule(Host* host);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;

 private:
  void apply() const;
  Async<> store();

  Host* const host_;
  const Ref<Instrument> enabled_;
  std::optional<uint64_t> required_since_;  // a control revision
  std::optional<uint64_t> stored_;
  bool is_storing_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_MEMBER_ENCRYPTION_H_
