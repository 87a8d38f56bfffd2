// The next step in applying a plan. It is a pure function of a survey and the control state, so any
// survivor can resume a recovery after a crash. The steps, in order:
//
// 1. Force the control group, if it has no quorum.
// 2. Record the lost members, the epoch and the report in the control state.
// 3. Wait until every survivor has that record, and therefore rejects the lost nodes.
// 4. Force the shards. A shard without a replica first gets an empty one. The parent of an
//    uncommitted split waits for its children, which show whether it must be committed.
// 5. Delete the parents that have no quorum and are not needed, or have no replica left.
#ifndef GREY_SERVICE_KV_RECOVERY_APPLY_STEP_H_
#define GREY_SERVICE_KV_RECOVERY_APPLY_STEP_H_

#include <functional>
#include <string>
#include <vector>

#include "recovery/planner.h"

namespace grey::kv {

struct ApplyStep {
  Objection objection;  // if set, the other fields are empty
  RecoveryOrders orders;
  std::function<bool(ControlState*)> edit;  // a ControlWriter::Edit, or null
  std::vector<std::string> blockers;        // empty: the plan is applied
  std::vector<uint32_t> skipped;            // groups that need accept_empty
};

ApplyStep next_apply_step(const Topology& topology, const Survey& survey, const RecoveryPlan& plan,
                          bool accept_empty);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_APPLY_STEP_H_
