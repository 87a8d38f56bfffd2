// The changes that recovery makes to the control state.
#ifndef GREY_SERVICE_KV_RECOVERY_CONTROL_EDITS_H_
#define GREY_SERVICE_KV_RECOVERY_CONTROL_EDITS_H_

#include "layout/control_state.h"
#include "recovery/plan.h"

namespace grey::kv {

// Expels the lost members, starts the plan's epoch and stores the report. Adds the splits and the
// replica ids that the survey shows, because their entries may be lost. Returns false, and the
// state must be discarded, if the epoch has already started or those splits do not fit.
bool record_recovery(ControlState* state, const RecoveryPlan& plan, const Survey& survey);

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
