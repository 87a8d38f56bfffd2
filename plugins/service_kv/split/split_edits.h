// The changes to the control state that start and end a split. The control state alone decides
// which groups serve, so these are its commit points.
#ifndef GREY_SERVICE_KV_SPLIT_SPLIT_EDITS_H_
#define GREY_SERVICE_KV_SPLIT_SPLIT_EDITS_H_

#include <cstdint>
#include <string>

#include "layout/control_state.h"
#include "shard/split_state.h"

namespace grey::kv {

// Adds two children on the nodes of `parent`, and returns the first. The parent is live, has at
// least two slots and no split in progress, and there are two group numbers left.
uint32_t plan_split(ControlState* state, uint32_t parent, uint64_t job, uint64_t bytes,
                    uint64_t now_ms, bool forks);

// The following return whether they have changed anything.

// Asks the parent's leader to abandon the split. It completes one that it has already sealed.
bool cancel_split(ControlState* state, uint32_t children, std::string why);
// Deletes a parent whose children no longer need it.
bool finish_split(ControlState* state, uint32_t children, uint64_t now_ms);

// Only for the parent's leader and for a recovery. After a recovery has undone a commit, `copying`
// does not show that the children have never served.
bool commit_split(ControlState* state, SplitPlanId plan, uint64_t seal_revision, uint64_t now_ms);
// An empty `why` keeps the reason of a cancellation.
// `written_bytes` were journaled during the copy.
bool abandon_split(ControlState* state, SplitPlanId plan, const std::string& why, bool failed,
                   uint64_t now_ms, uint64_t written_bytes = 0);
// Takes two changes with the same `marker_ms`. A recovery may have undone a commit, and have yet to
// raise the cluster's epoch. After the first change, the control state's term shows this.
bool abandon_sealed_split(ControlState* state, SplitPlanId plan, uint64_t marker_ms,
                          uint64_t now_ms);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_SPLIT_EDITS_H_
