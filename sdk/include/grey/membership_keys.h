// The keys with which a membership plugin seals what nodes say to one another. The service keeps
// them, brings them to every member and says which one is in use; the plugin only works with them.
// A plugin without this interface speaks plainly.
//
// Optional: a plugin that uses only the peer links does not need it. One that has it lists it in
// `provides`. The service creates keys only with "security.tls.enabled"; the cipher is the plugin's
// choice. A new key is used for sending only after every reachable member has received it.
#ifndef GREY_MEMBERSHIP_KEYS_H_
#define GREY_MEMBERSHIP_KEYS_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// Frozen.
struct MembershipKey {
  uint32_t id;        // not 0; never given to another key of the same cluster
  uint32_t reserved;  // 0
  uint8_t secret[32];
};

// Grows at the end only.
struct MembershipKeyRing {
  uint32_t struct_size;
  uint32_t key_count;
  const MembershipKey* keys;  // what is sealed with any of them is taken
  uint32_t sealing;      // the id of the one to seal with; 0: none yet, messages go out plainly
  uint32_t takes_plain;  // whether messages without a seal count, too
};

class MembershipKeys : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.membership.keys/1";

  // In place of the ring before. Borrowed until the call returns. Loop 0, while the plugin runs.
  // The node's own configuration may forbid it to send and take plain messages all the same.
  // First called some time after start(), or never if the cluster has no keys. The service stores
  // the keys and passes them again after a restart, so the plugin must not store them.
  virtual void use(const MembershipKeyRing* ring) noexcept = 0;

  // Fills 32 bytes that nobody can guess, for a new key. False if there are none to be had. Any
  // thread. Host::random() is not suitable for this.
  virtual bool make_secret(uint8_t* out) noexcept = 0;

 protected:
  ~MembershipKeys() = default;
};

}  // namespace grey

#endif  // GREY_MEMBERSHIP_KEYS_H_
