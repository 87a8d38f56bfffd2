// Decides which members must keep running, so that no advice costs a quorum.
#ifndef GREY_SERVICE_KV_CLUSTER_STOP_SAFETY_H_
#define GREY_SERVICE_KV_CLUSTER_STOP_SAFETY_H_

#include <boost/json/array.hpp>

#include "cluster/cluster_view.h"

namespace grey::kv {

// Fills `view->stop_warnings`, and attaches one to each problem whose remedy would stop such a
// node.
void add_stop_warnings(ClusterView* view);

// The field `stop_warnings` of the status.
boost::json::array describe_stop_warnings(const ClusterView& view);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_STOP_SAFETY_H_
