// What the consensus plugin declares that it cannot do.
#ifndef GREY_SERVICE_KV_CONSENSUS_LIMITS_H_
#define GREY_SERVICE_KV_CONSENSUS_LIMITS_H_

#include <string>

#include "grey/consensus.h"
#include "grey/fixed_membership.h"
#include "grey/glue/ref.h"

namespace grey::kv {

// Empty if the members of a group can change.
inline std::string why_members_are_fixed(Consensus* consensus) {
  const auto fixed = query_interface<FixedMembership>(consensus);
  return fixed ? std::string("the consensus plugin cannot move replicas: ") + fixed->reason() : "";
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONSENSUS_LIMITS_H_
