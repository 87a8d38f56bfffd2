// Collects a survey from every reachable member, and responds to other members' surveys. It needs
// no leader.
#ifndef GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_
#define GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_

#include <memory>
#include <vector>

#include "control/control.h"
#include "recovery/survey.h"
#include "request/router.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// All methods run on loop 0.
class Surveyor {
 public:
  Surveyor(Scope* scope, RouterShared* shared, Control* control);

  void set_topology(std::shared_ptr<const Topology> topology) { topology_ = std::move(topology); }
  // The feature level of this node's data directory.
  uint32_t level() const;
  // Requires a topology. Orders may be dropped; the survey shows whether they took effect.
  Async<Survey> survey(RecoveryOrders orders);

 private:
  std::vector<uint32_t> linked_members(const NodeSurvey& node) const;
  Async<NodeSurvey> survey_here(NodeOrders orders);
  bool on_request(const PeerMessage& message);

  Scope* scope_;
  RouterShared* shared_;
  Control* control_;
  std::shared_ptr<const Topology> topology_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_
