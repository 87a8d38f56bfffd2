// The keys with which members seal their gossip, as the control state keeps them. Secret: they
// stand in the control group and nowhere else, neither in logs nor in documents or backups.
#ifndef GREY_SERVICE_KV_GOSSIP_RING_H_
#define GREY_SERVICE_KV_GOSSIP_RING_H_

#include <cstdint>
#include <string>
#include <vector>

#include "grey/membership_keys.h"

namespace grey::kv {

inline constexpr size_t kMaxGossipKeys = 3;  // in use, the one before, and the next

// Record `keys/gossip`.
struct GossipRing {
  uint64_t generation = 0;          // rises with each change; 0: there are no keys
  uint32_t sealing = 0;             // the id of the key in use; 0: none yet, members speak plainly
  bool takes_plain = true;          // some member may not seal yet
  uint64_t since_ms = 0;            // wall time at which `sealing` came into use
  std::vector<MembershipKey> keys;  // the oldest first

  // "" or what is wrong with it.
  std::string check() const;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GOSSIP_RING_H_
