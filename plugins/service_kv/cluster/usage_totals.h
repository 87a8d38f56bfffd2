// Sums of the estimates in a gathered view. A sum with an unknown part is unknown.
#ifndef GREY_SERVICE_KV_CLUSTER_USAGE_TOTALS_H_
#define GREY_SERVICE_KV_CLUSTER_USAGE_TOTALS_H_

#include <map>

#include "cluster/cluster_view.h"

namespace grey::kv {

// Estimated usage of one replica of each live shard, by group.
std::map<uint32_t, Usage> shard_usage(const ClusterView& view);
// Of one copy of each shard.
Usage cluster_usage(const ClusterView& view);
// Of all replicas of live shards on the member.
Usage member_usage(const ClusterView& view, uint32_t number);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_USAGE_TOTALS_H_
