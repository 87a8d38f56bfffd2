// Decides whether the cluster can do without the members that are down.
//
// A force-removed member is refused permanently, while its vote counts until each group has
// committed a configuration without it. Removing it is therefore safe only if every group can
// commit without it. A group without a leader reports no configuration, so it is never safe.
#ifndef GREY_SERVICE_KV_CONTROL_QUORUM_CHECK_H_
#define GREY_SERVICE_KV_CONTROL_QUORUM_CHECK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "control/observations.h"
#include "layout/control_state.h"

namespace grey::kv {

struct QuorumCheck {
  // Groups in which too few voters are running.
  std::vector<uint32_t> lost;
  // Groups with enough running voters, but no leader or too few voters that have caught up.
  std::vector<uint32_t> unconfirmed;
  // For the operator, with the remedy; empty if safe.
  std::string reason;

  bool safe() const { return lost.empty() && unconfirmed.empty(); }
  // The reason if only the operator can resolve it; otherwise empty, and a job may wait.
  std::string refusal() const { return lost.empty() ? "" : reason; }
};

QuorumCheck check_quorums(const ControlState& state, const Observations& seen);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_QUORUM_CHECK_H_
