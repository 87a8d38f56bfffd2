// Serves the action access/audit, by merging the audit files of all reachable members.
#ifndef GREY_SERVICE_KV_AUDIT_QUERY_H_
#define GREY_SERVICE_KV_AUDIT_QUERY_H_

#include <memory>

#include "access/audit_log.h"
#include "cluster/admin_operations.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0.
class AuditQuery final : public JobComponent {
 public:
  AuditQuery(Loop* loop, PeerRpc* rpc, AuditLog* log);

  void add_actions(AdminTable* actions);
  void set_topology(const std::shared_ptr<const Topology>& topology) override {
    topology_ = topology;
  }

 private:
  Async<Document> query(VerbRequest request);

  PeerRpc* const rpc_;
  std::shared_ptr<const Topology> topology_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUDIT_QUERY_H_
