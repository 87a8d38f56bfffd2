// What a restore needs besides its writes: the limits that it checks first, and its audit record.
// A client that may write only one prefix may restore it, so neither needs a cluster permission.
#ifndef GREY_SERVICE_KV_ACCESS_RESTORE_ADMIN_H_
#define GREY_SERVICE_KV_ACCESS_RESTORE_ADMIN_H_

#include <memory>

#include "access/authorizer.h"
#include "access/bulk_delete_log.h"
#include "admin/data_arguments.h"
#include "admin/dispatcher.h"
#include "diagnostics/fact_survey.h"
#include "quota/quota_monitor.h"

namespace grey::kv {

// On loop 0. The arguments outlive it.
class RestoreAdmin final : public JobComponent {
 public:
  RestoreAdmin(RouterShared* shared, AccessShared* access, Gatherer* gatherer,
               const QuotaMonitor* quotas);

  void add_actions(ActionDispatcher* actions);
  // Audits an offline restore when its cluster first runs.
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void stop(Stopped stopped) override;

 private:
  Async<Document> report_capacity(const action::GetRestoreCapacity& arguments,
                                  const ActionCall& call);
  HandlerResult record_restore(const action::RecordRestore& arguments, const ActionCall& call);

  RouterShared* const shared_;
  AccessShared* const access_;
  const QuotaMonitor* const quotas_;
  FactSurvey survey_;
  BulkDeleteLog log_;
  bool is_first_start_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_RESTORE_ADMIN_H_
