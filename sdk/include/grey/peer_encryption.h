// Whether the other nodes encrypt their data at rest. Since SDK 1.3.
#ifndef GREY_PEER_ENCRYPTION_H_
#define GREY_PEER_ENCRYPTION_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// The values of PeerInfo::encryption.
enum PeerEncryption : uint32_t {
  kPeerEncryptionUnknown = 0,  // such as a node of release 0.4.0 or earlier
  kPeerEncryptionOff = 1,
  kPeerEncryptionOn = 2,
};

// Obtain it with query() on Peers. Only the service calls it. A test host may lack it.
class PeerEncryptionRule : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.peer_encryption_rule/1";

  // While it is required, a member that does not report kPeerEncryptionOn gets no new link, in
  // either direction, and this node closes those on which it sends to it. Any thread may call it.
  virtual void require_encryption(bool is_required) noexcept = 0;

 protected:
  ~PeerEncryptionRule() = default;
};

}  // namespace grey

#endif  // GREY_PEER_ENCRYPTION_H_
