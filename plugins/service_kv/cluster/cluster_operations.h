// The operations that report on the cluster and change it.
#ifndef GREY_SERVICE_KV_CLUSTER_OPERATIONS_H_
#define GREY_SERVICE_KV_CLUSTER_OPERATIONS_H_

#include "backup/replica_checks.h"
#include "cluster/admin_operations.h"
#include "cluster/cluster_verbs.h"
#include "cluster/gatherer.h"
#include "cluster/transfers.h"

namespace grey::kv {

void add_cluster_documents(Scope* scope, Gatherer* gatherer, ReplicaChecks* checks,
                           AdminTable* documents);
void add_cluster_actions(ClusterVerbs* verbs, Transfers* transfers, ReplicaChecks* checks,
                         AdminTable* actions);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_OPERATIONS_H_
