// Serves the actions that list, set and delete storage quotas. The node that receives a change
// writes it to the control state.
#ifndef GREY_SERVICE_KV_QUOTA_ADMIN_H_
#define GREY_SERVICE_KV_QUOTA_ADMIN_H_

#include "admin/data_arguments.h"
#include "admin/dispatcher.h"
#include "quota/quota_monitor.h"

namespace grey::kv {

// On loop 0.
class QuotaAdmin final : public JobComponent {
 public:
  QuotaAdmin(Loop* loop, ActionDispatcher* actions, QuotaMonitor* monitor);

 private:
  HandlerResult set(const action::SetQuota& arguments, const ActionCall& call);
  HandlerResult erase(const action::DeleteQuota& arguments, const ActionCall& call);
  Async<Document> adopt_and_respond(boost::json::object response, uint64_t deadline_ns);
  bool is_serving() const { return !scope_.stopping() && monitor_->topology(); }

  ActionDispatcher* const actions_;
  QuotaMonitor* const monitor_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_ADMIN_H_
