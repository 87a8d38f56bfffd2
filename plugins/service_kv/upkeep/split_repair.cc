#include "upkeep/split_repair.h"

#include <algorithm>

#include "split/split_edits.h"

namespace grey::kv {

void settle_splits(ControlState* state, const StoredShards& shards, uint64_t begin_index,
                   uint64_t now_ms) {
  for (const auto& [children, split] : state->splits) {
    if (split.phase != SplitPhase::copying && split.phase != SplitPhase::committed) continue;
    const StoredShard& parent = shards.at(split.parent);
    uint64_t seal_revision = 0;
    for (const uint32_t child : {children, children + 1}) {
      if (const auto found = shards.find(child); found != shards.end())
        seal_revision = std::max(seal_revision, found->second.split.intake.seal_revision);
    }
    // A parent that has gone on after the seal has had this split abandoned.
    const bool is_sealed = parent.split.handover.phase == HandoverPhase::sealed;
    const SplitPlanId plan{children, split.epoch};
    if (seal_revision != 0 &&
        (is_sealed || parent.lacks_old_data || parent.revision() < seal_revision))
      commit_split(state, plan, seal_revision, now_ms);
    // Loading the children from an empty parent would erase what they have.
    const bool is_worse_copy =
        parent.lacks_old_data && (seal_revision != 0 || split.is_committed());
    if (parent.applied.index != 0 && !is_worse_copy) continue;
    commit_split(state, plan, begin_index, now_ms);
    finish_split(state, children, now_ms);
  }
}

}  // namespace grey::kv
