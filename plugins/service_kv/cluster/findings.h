// Derives the cluster's problems from the nodes' reports, and presents them.
#ifndef GREY_SERVICE_KV_CLUSTER_FINDINGS_H_
#define GREY_SERVICE_KV_CLUSTER_FINDINGS_H_

#include <boost/json/array.hpp>
#include <vector>

#include "cluster/cluster_view.h"

namespace grey::kv {

// Leaves `since_ms` at 0.
std::vector<Problem> find_problems(const ClusterView& view);
// Critical problems, then warnings about replicas or about why this node does not serve, then the
// rest. Within each class, causes stay before their effects.
void sort_worst_first(std::vector<Problem>* problems);

// `view.problems` as the fields `problems` and `findings` of the status. `with_data` includes the
// problems of backups, keyspaces and quotas.
boost::json::array problem_messages(const ClusterView& view, bool with_data);
boost::json::array problem_findings(const ClusterView& view);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_FINDINGS_H_
