// What the survivors know about splits. The best surviving log of the control group can be older
// than a state that another survivor has acted on, so a recovery merges their knowledge.
#ifndef GREY_SERVICE_KV_RECOVERY_KNOWN_SPLITS_H_
#define GREY_SERVICE_KV_RECOVERY_KNOWN_SPLITS_H_

#include <memory>
#include <vector>

#include "layout/topology.h"
#include "recovery/objection.h"
#include "recovery/plan.h"
#include "recovery/survey.h"

namespace grey::kv {

std::vector<SurveyedSplit> surveyed_splits(const ControlState& state);

// Adds the splits that the state lacks, and advances those that a survivor or `plan` knows in a
// later phase. After an objection, the state must be discarded.
Objection merge_splits(ControlState* state, const Survey& survey, const RecoveryPlan& plan);

// The topology after merge_splits().
Objection merge_topology(const Topology& topology, const Survey& survey, const RecoveryPlan& plan,
                         std::shared_ptr<const Topology>* out);

// For RecoveryPlan::splits. `state` is merged.
Splits unsettled_splits(const ControlState& state, const Survey& survey);

// Whether the split is still copying, and no survivor knew it when the plan was made.
bool is_unplanned_split(const RecoveryPlan& plan, uint32_t children, const Split& split);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_KNOWN_SPLITS_H_
