#include "recovery/split_remains.h"

#include <algorithm>

namespace grey::kv {
namespace {

// Only the replicas that a recovery keeps share the history that it continues.
template <typename Predicate>
bool any_kept_replica(const Survivors& survivors, Predicate holds) {
  return std::ranges::any_of(survivors.replicas, [&](const SurveyedReplica* each) {
    return holds(*each) && survivors.keeps(*each);
  });
}

}  // namespace

bool SplitRemains::is_complete(uint32_t group) const {
  return map_.parent_of(group) == 0 ||
         any_kept_replica(survivors_[group], [](const auto& each) { return each.complete; });
}

bool SplitRemains::has_lost_split(uint32_t group) const {
  return map_.children_of(group) == 0 && is_sealed(group);
}

bool SplitRemains::is_redundant(uint32_t group) const {
  return map_.phase(group) == GroupPhase::retired && !has_needy_child(group);
}

SplitData SplitRemains::data_of(uint32_t group) const {
  const bool is_lost = !survivors_[group].best();
  if (is_lost && map_.children_of(group) != 0)
    return has_needy_child(group) ? SplitData::incomplete : SplitData::replaced;
  const uint32_t parent = map_.parent_of(group);
  if (is_complete(group)) return SplitData::own;
  if (!can_reload(group)) return is_lost ? SplitData::own : SplitData::incomplete;
  if (!may_have_handed_over(parent)) return SplitData::unused;
  const auto may_have_writes = [](const SurveyedReplica* each) {
    return each->complete || !each->problem.empty();
  };
  return is_lost && std::ranges::any_of(survivors_[group].replicas, may_have_writes)
             ? SplitData::damaged
             : SplitData::reloaded;
}

bool SplitRemains::knows_children(uint32_t parent) const {
  const auto is_known = [this](uint32_t child) {
    return !survivors_[child].best() || is_complete(child) || is_current(child);
  };
  return is_known(map_.children_of(parent)) && is_known(map_.children_of(parent) + 1);
}

bool SplitRemains::has_needy_child(uint32_t parent) const {
  return !has_sound_copy(map_.children_of(parent)) || !has_sound_copy(map_.children_of(parent) + 1);
}

uint64_t SplitRemains::seal_revision(uint32_t parent) const {
  uint64_t revision = 0;
  for (const uint32_t child : {map_.children_of(parent), map_.children_of(parent) + 1}) {
    for (const SurveyedReplica* each : survivors_[child].replicas) {
      if (survivors_[child].keeps(*each)) revision = std::max(revision, each->parent_seal_revision);
    }
  }
  return revision;
}

bool SplitRemains::has_sound_copy(uint32_t child) const {
  return map_.is_gone(child) || is_redundant(child) ||
         any_kept_replica(survivors_[child],
                          [](const auto& each) { return each.complete && !each.corrupt; });
}

bool SplitRemains::is_sealed(uint32_t group) const {
  return std::ranges::any_of(survivors_[group].replicas, &SurveyedReplica::sealed);
}

bool SplitRemains::is_current(uint32_t group) const {
  return any_kept_replica(survivors_[group], [](const auto& each) { return each.current; });
}

bool SplitRemains::can_reload(uint32_t child) const {
  const uint32_t parent = map_.parent_of(child);
  return !map_.is_gone(parent) && survivors_[parent].best() &&
         (is_complete(parent) || can_reload(parent));
}

// A parent without a quorum may have been sealed too, but only after the time up to which the plan
// reports it as complete.
bool SplitRemains::may_have_handed_over(uint32_t parent) const {
  return map_.has_ended(parent) || is_sealed(parent) || seal_revision(parent) != 0 ||
         (survivors_[parent].have_quorum() && !is_current(parent));
}

}  // namespace grey::kv
