// Serves the actions that show and change the access rules. A change is written to the control
// state by the node that receives it, and acknowledged once the reachable members enforce it.
#ifndef GREY_SERVICE_KV_ACCESS_ADMIN_H_
#define GREY_SERVICE_KV_ACCESS_ADMIN_H_

#include <memory>
#include <set>

#include "access/rule_edits.h"
#include "access/rule_sync.h"
#include "cluster/admin_operations.h"
#include "control/control.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0.
class AccessAdmin final : public JobComponent {
 public:
  AccessAdmin(RouterShared* shared, Control* control, const ActivePolicy* active, RuleSync* sync,
              RuleStore* store);

  void add_actions(AdminTable* actions);
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { topology_ = nullptr; }

 private:
  using Respond = AdminOperation::Respond;
  struct Change;

  void add_reports(AdminTable* actions);
  Async<Document> change_rules(VerbRequest request);
  bool edit(Change* change, ControlState* state) const;
  // `refreshed`: the members that have stored the change.
  Document result_of(const Change& change, const Topology& topology,
                     const std::set<uint32_t>& refreshed) const;
  uint64_t now_ms() const { return host_->clock()->wall_ms(); }

  Host* const host_;
  Control* const control_;
  const ActivePolicy* const active_;
  const bool mtls_;
  PeerRpc* const rpc_;
  std::shared_ptr<const Topology> topology_;  // null unless this node is a member
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_ADMIN_H_
