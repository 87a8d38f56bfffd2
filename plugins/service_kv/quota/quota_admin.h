// Serves the actions that list, set and delete storage quotas. The node that receives a change
// writes it to the control state.
#ifndef GREY_SERVICE_KV_QUOTA_ADMIN_H_
#define GREY_SERVICE_KV_QUOTA_ADMIN_H_

#include "cluster/admin_operations.h"
#include "control/control.h"
#include "quota/quota_monitor.h"

namespace grey::kv {

// On loop 0.
class QuotaAdmin final : public JobComponent {
 public:
  QuotaAdmin(Loop* loop, Control* control, QuotaMonitor* monitor);

  void add_actions(AdminTable* actions);

 private:
  Async<Document> change_quota(VerbRequest request, bool deletes);
  bool is_serving() const { return !scope_.stopping() && monitor_->topology(); }

  Control* const control_;
  QuotaMonitor* const monitor_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_ADMIN_H_
