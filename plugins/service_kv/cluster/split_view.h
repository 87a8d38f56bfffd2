// What the API reports about splits: their plan, their progress and what they wait for.
#ifndef GREY_SERVICE_KV_CLUSTER_SPLIT_VIEW_H_
#define GREY_SERVICE_KV_CLUSTER_SPLIT_VIEW_H_

#include <boost/json/object.hpp>

#include <vector>

#include "cluster/job_blockers.h"
#include "control/placer.h"
#include "split/split_job.h"

namespace grey::kv {

struct SplitJobView {
  const char* phase = "waiting";
  double part = 0;  // from 0 to 1
  boost::json::object details;
};

// Of a running job.
SplitJobView view_split_job(const Job& job, const SplitPlanner& planner);
// Obstacles come first.
std::vector<JobBlocker> split_blockers(const Job& job, const SplitPlanner& planner,
                                       const PlacerPlan& placement);

// The response to a dry run. `subject` is an existing group or kAllShards.
boost::json::object describe_split_plan(const SplitPlanner& planner, uint32_t subject);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_SPLIT_VIEW_H_
