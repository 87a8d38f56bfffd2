// Serves the action access/audit, by merging the audit files of all reachable members.
#ifndef GREY_SERVICE_KV_AUDIT_QUERY_H_
#define GREY_SERVICE_KV_AUDIT_QUERY_H_

#include <memory>

#include "access/audit_log.h"
#include "admin/access_arguments.h"
#include "admin/dispatcher.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0.
class AuditQuery final : public JobComponent {
 public:
  AuditQuery(Loop* loop, PeerRpc* rpc, AuditLog* log);

  void add_actions(ActionDispatcher* actions);
  void set_topology(const std::shared_ptr<const Topology>& topology) override {
    topology_ = topology;
  }

 private:
  Async<Document> query(const action::ReadAuditLog& arguments, const ActionCall& call);

  PeerRpc* const rpc_;
  std::shared_ptr<const Topology> topology_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUDIT_QUERY_H_
