// The changes that recovery makes to the control state.
#ifndef GREY_SERVICE_KV_RECOVERY_CONTROL_EDITS_H_
#define GREY_SERVICE_KV_RECOVERY_CONTROL_EDITS_H_

#include <vector>

#include "layout/control_state.h"
#include "recovery/plan.h"

namespace grey::kv {

// Expels the lost members, starts the plan's epoch and stores the report. `highest_ids`, by group,
// are the replica ids in use: the entries that allocated them may be lost. Returns false, and
// changes nothing, if the epoch has already started.
bool record_recovery(ControlState* state, const RecoveryPlan& plan,
                     const std::vector<uint64_t>& highest_ids, uint64_t now_ms);

bool is_latest_recovery(const ControlState& state, const RecoveryPlan& plan);

// Replaces the target by one new replica, which the node then opens empty.
void place_empty_replica(GroupTarget* target, uint32_t node);

// A survivor's replica that recovery cannot use, but whose log may be readable after a restart.
struct DiscardedReplica {
  uint32_t node = 0;
  uint32_t group = 0;
  uint64_t highest_id = 0;  // that any survivor of the group knows
};

// Records that the node must never open the replica again.
void supersede(ControlState* state, const DiscardedReplica& replica);
// Whether the latest recovery has done that.
bool is_superseded(const ControlState& state, const DiscardedReplica& replica);

// Removes the reports from the cluster's problems. Returns false if there were none.
bool acknowledge_recoveries(ControlState* state);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_CONTROL_EDITS_H_
