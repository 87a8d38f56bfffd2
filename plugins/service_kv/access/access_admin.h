// Serves the actions that show and change the access rules. A change is written to the control
// state by the node that receives it, and acknowledged once the reachable members enforce it.
#ifndef GREY_SERVICE_KV_ACCESS_ADMIN_H_
#define GREY_SERVICE_KV_ACCESS_ADMIN_H_

#include <memory>
#include <vector>

#include "access/rule_edits.h"
#include "access/rule_sync.h"
#include "cluster/admin_operations.h"
#include "control/control.h"
#include "runtime/broadcasts.h"

namespace grey::kv {

// On loop 0.
class AccessAdmin final : public Component, private Task {
 public:
  AccessAdmin(RouterShared* shared, Control* control, const ActivePolicy* active, RuleSync* sync,
              RuleStore* store);

  void add_actions(AdminTable* actions);
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { topology_ = nullptr; }
  void stop(Stopped stopped) override;

 private:
  using Respond = AdminOperation::Respond;
  struct Change;

  void add_reports(AdminTable* actions);
  void begin(const VerbRequest& request, const Respond& respond);
  void write(const std::shared_ptr<Change>& change);
  bool edit(Change* change, ControlState* state) const;
  void written(const std::shared_ptr<Change>& change, KvCode code);
  Document result_of(const Change& change, const Topology& topology,
                     const Broadcasts::Replies& replies) const;
  void run() noexcept override;  // retries the changes that wait for the feature level
  uint64_t now_ms() const { return host_->clock()->wall_ms(); }

  Host* const host_;
  Control* const control_;
  const ActivePolicy* const active_;
  const bool mtls_;
  Broadcasts refreshes_;
  std::shared_ptr<const Topology> topology_;  // null unless this node is a running member
  std::vector<std::shared_ptr<Change>> early_;
  Ref<Timer> timer_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_ADMIN_H_
