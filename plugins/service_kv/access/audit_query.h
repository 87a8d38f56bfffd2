// Serves the action access/audit, by merging the audit files of all reachable members.
#ifndef GREY_SERVICE_KV_AUDIT_QUERY_H_
#define GREY_SERVICE_KV_AUDIT_QUERY_H_

#include <memory>

#include "access/audit_log.h"
#include "cluster/admin_operations.h"
#include "runtime/broadcasts.h"

namespace grey::kv {

// On loop 0.
class AuditQuery final : public Component {
 public:
  AuditQuery(PeerRpc* rpc, AuditLog* log);

  void add_actions(AdminTable* actions);
  void set_topology(const std::shared_ptr<const Topology>& topology) override {
    topology_ = topology;
  }
  void stop(Stopped stopped) override;

 private:
  void query(const VerbRequest& request, const AdminOperation::Respond& respond);

  Broadcasts queries_;
  std::shared_ptr<const Topology> topology_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUDIT_QUERY_H_
