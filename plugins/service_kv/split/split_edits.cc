#include "split/split_edits.h"

#include <algorithm>
#include <utility>

#include "shard/revision.h"

namespace grey::kv {

namespace {

Split* split_in_phase(ControlState* state, uint32_t children, SplitPhase phase) {
  const auto found = state->splits.find(children);
  return found != state->splits.end() && found->second.phase == phase ? &found->second : nullptr;
}

Split* open_plan(ControlState* state, SplitPlanId plan) {
  Split* split = split_in_phase(state, plan.children, SplitPhase::copying);
  return split && split->epoch == plan.epoch ? split : nullptr;
}

void clear_target(GroupTarget* target) {
  ++target->generation;
  target->replicas.clear();
  target->former.clear();
}

}  // namespace

// The second child prefers another leader, which spreads the work of loading and serving.
uint32_t plan_split(ControlState* state, uint32_t parent, uint64_t job, uint64_t bytes,
                    uint64_t now_ms, bool forks) {
  const SlotRange slots = state->shard_map().slots(parent);
  const auto children = static_cast<uint32_t>(state->groups.size());
  state->splits[children] = {.parent = parent,
                             .boundary = slots.begin + slots.size() / 2,
                             .epoch = state->cluster.epoch,
                             .job = job,
                             .bytes = bytes,
                             .changed_ms = now_ms};
  GroupTarget target;
  target.generation = target.next_replica_id = 1;
  for (const ReplicaPlacement& replica : state->groups[parent].replicas) {
    target.replicas.push_back({target.next_replica_id++, replica.node_number, replica.role});
    if (forks) state->splits[children].fork_nodes.push_back(replica.node_number);
  }
  state->groups.push_back(target);
  std::rotate(target.replicas.begin(), target.replicas.begin() + 1, target.replicas.end());
  state->groups.push_back(std::move(target));
  return children;
}

bool cancel_split(ControlState* state, uint32_t children, std::string why) {
  Split* split = split_in_phase(state, children, SplitPhase::copying);
  if (!split || std::exchange(split->cancelled, true)) return false;
  split->note = std::move(why);
  return true;
}

bool finish_split(ControlState* state, uint32_t children, uint64_t now_ms) {
  Split* split = split_in_phase(state, children, SplitPhase::committed);
  if (!split) return false;
  split->phase = SplitPhase::finished;
  split->changed_ms = now_ms;
  clear_target(&state->groups[split->parent]);
  return true;
}

bool commit_split(ControlState* state, SplitPlanId plan, uint64_t seal_revision, uint64_t now_ms) {
  Split* split = open_plan(state, plan);
  if (!split) return false;
  split->phase = SplitPhase::committed;
  split->seal_revision = seal_revision;
  split->changed_ms = now_ms;
  split->note.clear();
  return true;
}

bool abandon_split(ControlState* state, SplitPlanId plan, const std::string& why, bool failed,
                   uint64_t now_ms, uint64_t written_bytes) {
  Split* split = open_plan(state, plan);
  if (!split) return false;
  split->phase = SplitPhase::abandoned;
  split->failed = failed;
  // Size estimates count these twice, as data and as journal. That must not pass for a doubling.
  split->bytes += written_bytes;
  split->changed_ms = now_ms;
  if (!why.empty()) split->note = why;
  clear_target(&state->groups[plan.children]);
  clear_target(&state->groups[plan.children + 1]);
  return true;
}

bool abandon_sealed_split(ControlState* state, SplitPlanId plan, uint64_t marker_ms,
                          uint64_t now_ms) {
  Split* split = open_plan(state, plan);
  if (!split) return false;
  if (std::exchange(split->changed_ms, marker_ms) != marker_ms) return true;
  return std::max(state->cluster.epoch, epoch_of(state->term)) <= plan.epoch &&
         abandon_split(state, plan, "the new shards did not take over in time", false, now_ms);
}

}  // namespace grey::kv
