// Decides from a survey which groups need recovery, and from which replicas. Pure functions.
#ifndef GREY_SERVICE_KV_RECOVERY_PLANNER_H_
#define GREY_SERVICE_KV_RECOVERY_PLANNER_H_

#include <string>
#include <vector>

#include "layout/topology.h"
#include "recovery/objection.h"
#include "recovery/plan.h"
#include "recovery/survivors.h"

namespace grey::kv {

inline constexpr uint32_t kRecoveryLevel = 3;

Objection check_recovery_level(const std::string& node_id, uint32_t level);

// Whether every survivor can apply a recovery that continues at the revision floor.
bool uses_revision_floor(const Topology& topology, const Survey& survey);

// Every member must either be lost and unreachable, or have responded.
Objection check_attendance(const Topology& topology, const Survey& survey, const LostMembers& lost);

// A node that joined after this node's last control state could be running and hold a quorum,
// unless the operator has declared it lost.
Objection check_members_known(const Topology& topology, const Survivors& survivors,
                              const LostMembers& lost);

Objection make_recovery_plan(const Topology& own, const Survey& survey,
                             const std::vector<std::string>& lost_ids, RecoveryPlan* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_PLANNER_H_
