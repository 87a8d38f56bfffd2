// What the status says about members whose replicas are rebuilt on other nodes. Any node derives it
// from its control state and a round of reports.
#ifndef GREY_SERVICE_KV_CLUSTER_REBUILD_STATUS_H_
#define GREY_SERVICE_KV_CLUSTER_REBUILD_STATUS_H_

#include <boost/json/array.hpp>
#include <vector>

#include "cluster/cluster_view.h"

namespace grey::kv {

// One object for each member that is down, unless rebuilds are off. Their messages are also added
// to `notices`, except those that are problems.
boost::json::array describe_rebuilds(const ClusterView& view, boost::json::array* notices);

// One problem for each rebuild with an obstacle.
void add_rebuild_problems(const ClusterView& view, std::vector<Problem>* problems);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_REBUILD_STATUS_H_
