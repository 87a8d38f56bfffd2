// Classifies the problems of a replica by its state.
#ifndef GREY_SERVICE_KV_CLUSTER_REPLICA_PROBLEMS_H_
#define GREY_SERVICE_KV_CLUSTER_REPLICA_PROBLEMS_H_

#include <vector>

#include "cluster/problem.h"
#include "request/report.h"

namespace grey::kv {

class ShardReplica;

// Fills in `problem_ids` of the report about a local replica. On the replica's loop.
void add_problem_ids(ShardReplica* replica, GroupReport* report);

// The problems in any node's report. Releases before 0.3 send no ids, so their codes are coarser.
std::vector<ProblemCode> problem_codes(const GroupReport& report);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_REPLICA_PROBLEMS_H_
