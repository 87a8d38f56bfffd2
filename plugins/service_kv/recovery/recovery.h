// Serves the actions recover/plan, recover/apply and recover/acknowledge on any surviving node
// (docs/disaster-recovery.md).
#ifndef GREY_SERVICE_KV_RECOVERY_RECOVERY_H_
#define GREY_SERVICE_KV_RECOVERY_RECOVERY_H_

#include <functional>
#include <memory>
#include <string_view>

#include "cluster/admin_operations.h"
#include "cluster/relay.h"
#include "cluster/unknown_members.h"
#include "control/control.h"
#include "recovery/plan.h"
#include "recovery/surveyor.h"
#include "runtime/component.h"

namespace grey::kv {

// All methods run on loop 0.
class Recovery final : public JobComponent {
 public:
  Recovery(RouterShared* shared, Control* control, const UnknownMembers* unknown);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void add_actions(AdminTable* actions);

 private:
  struct Response {
    Document document;
    bool final = false;  // otherwise it is sent only if the deadline comes before a better one
  };
  using Evaluate = std::function<Response(const Survey&)>;

  // Returns at about the deadline at the latest.
  Async<Document> serve(VerbRequest request);
  Async<Document> serve_plan(const VerbRequest& request);
  Async<Document> serve_apply(const VerbRequest& request);
  Async<Document> acknowledge(uint64_t deadline_ns);
  Response apply(const Survey& survey, const RecoveryPlan& plan, bool accept_empty, bool previews);
  Async<Document> evaluate_surveys(Evaluate evaluate, uint64_t deadline_ns);
  Async<> keep_surveying();

  RouterShared* shared_;
  Control* control_;
  const UnknownMembers* unknown_;
  std::shared_ptr<const Topology> topology_;
  Surveyor surveyor_;
  size_t requests_ = 0;  // that wait for surveys, which they share
  Signal requested_;
  bool surveying_ = false;
  uint64_t surveys_started_ = 0;
  Survey survey_;  // valid while surveyed_ is notified
  Signal surveyed_;
  RecoveryOrders orders_;  // sent with the next survey
  bool editing_ = false;   // a change of the control state is in flight
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_RECOVERY_H_
