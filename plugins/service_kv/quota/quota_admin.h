// Serves the actions that list, set and delete storage quotas. The node that receives a change
// writes it to the control state.
#ifndef GREY_SERVICE_KV_QUOTA_ADMIN_H_
#define GREY_SERVICE_KV_QUOTA_ADMIN_H_

#include <memory>
#include <vector>

#include "cluster/admin_operations.h"
#include "control/control.h"
#include "quota/quota_monitor.h"

namespace grey::kv {

// On loop 0.
class QuotaAdmin final : public Component, private Task {
 public:
  QuotaAdmin(Loop* loop, Control* control, QuotaMonitor* monitor);

  void add_actions(AdminTable* actions);
  void stop(Stopped stopped) override;

 private:
  struct Change;

  void begin(const VerbRequest& request, const AdminOperation::Respond& respond, bool deletes);
  void write(const std::shared_ptr<Change>& change);
  void written(const std::shared_ptr<Change>& change, KvCode code);
  void acknowledge(const std::shared_ptr<Change>& change);
  void run() noexcept override;  // retries the changes that wait for the feature level
  bool is_serving() const { return timer_ && monitor_->topology(); }

  Loop* const loop_;
  Control* const control_;
  QuotaMonitor* const monitor_;
  std::vector<std::shared_ptr<Change>> early_;
  Ref<Timer> timer_;  // null after stop()
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_ADMIN_H_
