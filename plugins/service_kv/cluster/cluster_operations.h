// The documents that report on the cluster, and the action that starts a verification.
#ifndef GREY_SERVICE_KV_CLUSTER_OPERATIONS_H_
#define GREY_SERVICE_KV_CLUSTER_OPERATIONS_H_

#include "admin/dispatcher.h"
#include "admin/document_table.h"
#include "backup/replica_checks.h"
#include "cluster/gatherer.h"

namespace grey::kv {

void add_cluster_documents(Scope* scope, Gatherer* gatherer, ReplicaChecks* checks,
                           DocumentTable* documents);
void serve_verification(Scope* scope, ReplicaChecks* checks, ActionDispatcher* actions);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_OPERATIONS_H_
