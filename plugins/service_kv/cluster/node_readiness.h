// The response to /readyz?scope=node.
#ifndef GREY_SERVICE_KV_CLUSTER_NODE_READINESS_H_
#define GREY_SERVICE_KV_CLUSTER_NODE_READINESS_H_

#include "cluster/cluster_view.h"
#include "cluster/documents.h"

namespace grey::kv {

// 200 if the node has joined, is not stopping, has usable access rules and reaches the quorum of at
// least one shard. Uses only the node's own report in `view`.
Document node_ready_document(const ClusterView& view);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_NODE_READINESS_H_
