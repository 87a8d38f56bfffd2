// Serves the actions recover/plan, recover/apply and recover/acknowledge on any surviving node
// (docs/disaster-recovery.md).
#ifndef GREY_SERVICE_KV_RECOVERY_RECOVERY_H_
#define GREY_SERVICE_KV_RECOVERY_RECOVERY_H_

#include <functional>
#include <memory>
#include <string_view>

#include "admin/cluster_arguments.h"
#include "admin/dispatcher.h"
#include "cluster/unknown_members.h"
#include "control/control.h"
#include "recovery/apply_step.h"
#include "recovery/plan.h"
#include "recovery/surveyor.h"
#include "runtime/component.h"

namespace grey::kv {

// All methods run on loop 0.
class Recovery final : public JobComponent {
 public:
  Recovery(RouterShared* shared, Control* control, const UnknownMembers* unknown);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void add_actions(ActionDispatcher* actions);

 private:
  struct Response {
    Document document;
    bool final = false;  // otherwise it is sent only if the deadline comes before a better one
  };
  using Evaluate = std::function<Response(const Survey&)>;

  // Why this node cannot run a recovery, if there is a reason.
  std::optional<Document> refusal() const;
  Async<Document> serve_plan(const action::PlanRecovery& arguments, const ActionCall& call);
  Async<HandlerResult> serve_apply(const action::ApplyRecovery& arguments, const ActionCall& call);
  HandlerResult acknowledge(const action::AcknowledgeRecovery& arguments, const ActionCall& call);
  // Passes the plan's next step to `take`, unless the survey shows an objection.
  Evaluate with_next_step(const RecoveryPlan& plan, bool accept_empty,
                          const std::function<Response(ApplyStep)>& take) const;
  Response apply(const RecoveryPlan& plan, ApplyStep step);
  // Returns at about the deadline at the latest.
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
