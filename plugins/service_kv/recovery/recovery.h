// Serves the actions recover/plan, recover/apply and recover/acknowledge on any surviving node
// (docs/disaster-recovery.md).
#ifndef GREY_SERVICE_KV_RECOVERY_RECOVERY_H_
#define GREY_SERVICE_KV_RECOVERY_RECOVERY_H_

#include <functional>
#include <list>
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
class Recovery final : public Component, private Task {
 public:
  using Done = std::function<void(Document)>;

  Recovery(RouterShared* shared, Control* control, const UnknownMembers* unknown);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void add_actions(AdminTable* actions);
  // Calls `done` once, at about the deadline at the latest.
  void request(const VerbRequest& request, Done done);
  void stop(Stopped stopped) override;

 private:
  struct Response {
    Document document;
    bool final = false;  // otherwise it is sent only if the deadline comes before a better one
  };
  using Evaluate = std::function<Response(const Survey&)>;
  // A request that is evaluated after each survey.
  struct Pending {
    Evaluate evaluate;
    uint64_t deadline_ns;
    Done done;
    Response response;
    bool surveyed = false;  // the current survey started after the request arrived
  };

  void start_plan(const VerbRequest& request, Done done);
  void start_apply(const VerbRequest& request, Done done);
  void acknowledge(const VerbRequest& request, Done done);
  Response apply(const Survey& survey, const RecoveryPlan& plan, bool accept_empty, bool previews);
  void enqueue(Evaluate evaluate, uint64_t deadline_ns, Done done);
  void run() noexcept override;
  void surveyed(const Survey& survey);
  void respond();

  RouterShared* shared_;
  Control* control_;
  const UnknownMembers* unknown_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  Surveyor surveyor_;
  std::list<Pending> pending_;
  RecoveryOrders orders_;  // sent with the next survey
  bool editing_ = false;   // a change of the control state is in flight
  Ref<Timer> timer_;       // null after stop()
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_RECOVERY_H_
