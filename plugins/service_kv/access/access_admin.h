// Serves the actions that show and change the access rules. A change is written to the control
// state by the node that receives it, and acknowledged once the reachable members enforce it.
#ifndef GREY_SERVICE_KV_ACCESS_ADMIN_H_
#define GREY_SERVICE_KV_ACCESS_ADMIN_H_

#include <memory>

#include "access/authorizer.h"
#include "access/rule_edits.h"
#include "access/rule_sync.h"
#include "admin/dispatcher.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0.
class AccessAdmin final : public JobComponent {
 public:
  AccessAdmin(RouterShared* shared, AccessShared* access, RuleSync* sync, RuleStore* store);

  void add_actions(ActionDispatcher* actions);
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { topology_ = nullptr; }

 private:
  struct Change;

  void add_reports(ActionDispatcher* actions);
  template <typename Arguments>
  void serve_change(ActionDispatcher* actions);

  // These fill in what is particular to an action. They throw EditError.
  template <typename Arguments>
  void prepare(const Arguments& arguments, Change* change) const;
  void prepare(const action::EnableAccess& arguments, Change* change) const;
  void prepare(const action::DisableAccess& arguments, Change* change) const;
  void prepare(const action::AddGrant& arguments, Change* change) const;
  void prepare(const action::SetRole& arguments, Change* change) const;
  void prepare(const action::CreateToken& arguments, Change* change) const;
  void prepare(const action::RotateToken& arguments, Change* change) const;

  PlannedChange plan(const std::shared_ptr<Change>& change, const ActionCall& call);
  EditResult edit(Change* change, const Presented& client, ControlState* state,
                  bool is_retry) const;
  std::vector<std::string> warnings_of(const Change& change) const;
  void audit_dropped_tokens(const Change& change, const Presented& client) const;
  // Waits for the reachable members to load the new rules.
  Async<Document> distribute(const Change& change, bool has_edited, uint64_t deadline_ns);
  uint64_t now_ms() const { return host_->clock()->wall_ms(); }

  Host* const host_;
  const AccessShared* const access_;
  const ActivePolicy* const active_;
  const bool mtls_;
  PeerRpc* const rpc_;
  std::shared_ptr<const Topology> topology_;  // null unless this node is a member
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_ADMIN_H_
