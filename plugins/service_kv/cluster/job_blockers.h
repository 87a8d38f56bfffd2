// Explains what a running job is waiting for.
#ifndef GREY_SERVICE_KV_JOB_BLOCKERS_H_
#define GREY_SERVICE_KV_JOB_BLOCKERS_H_

#include <string>
#include <vector>

#include "cluster/scheduler.h"

namespace grey::kv {

struct JobBlocker {
  std::string text;
  BlockerKind kind = BlockerKind::unclear;
};

// Never empty. `latest` is null before the leader has collected reports.
std::vector<JobBlocker> job_blockers(const Job& job, const ControlState& state,
                                     const ScheduleView* latest);

// Why a member in the joining state is not active yet.
std::string joining_blocker(const Member& member, const ControlState& state,
                            const Observations& seen);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOB_BLOCKERS_H_
