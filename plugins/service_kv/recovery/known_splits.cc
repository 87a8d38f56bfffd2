#include "recovery/known_splits.h"

#include <algorithm>
#include <string>
#include <utility>

#include "layout/placement.h"
#include "split/split_edits.h"

namespace grey::kv {
namespace {

// Returns false if the state has no such split. If it has ended in another way, that stands.
bool advance_split(ControlState* state, uint32_t children, const Split& known) {
  const auto found = state->splits.find(children);
  if (found == state->splits.end() || found->second.parent != known.parent ||
      found->second.epoch != known.epoch) {
    return false;
  }
  const SplitPlanId id{children, known.epoch};
  if (known.phase == SplitPhase::abandoned)
    abandon_split(state, id, known.note, known.failed, known.changed_ms);
  if (known.is_committed()) commit_split(state, id, known.seal_revision, known.changed_ms);
  if (known.phase == SplitPhase::finished) finish_split(state, children, known.changed_ms);
  return true;
}

bool add_known_split(ControlState* state, const SurveyedSplit& known) {
  const Split& split = known.split;
  if (known.children != state->groups.size() || split.parent >= known.children) return false;
  for (const GroupTarget& target : known.targets) {
    for (const ReplicaPlacement& replica : target.replicas) {
      if (!state->member(replica.node_number)) return false;
    }
    state->groups.push_back(target);
  }
  state->splits[known.children] = split;
  if (split.phase == SplitPhase::finished) {
    state->splits[known.children].phase = SplitPhase::committed;
    finish_split(state, known.children, split.changed_ms);
  }
  ClusterWish& cluster = state->cluster;
  cluster.next_job = std::max(cluster.next_job, split.job + 1);
  cluster.level = std::max(cluster.level, split.forks() ? kForkLevel : kSplitLevel);
  if (cluster.next_level <= cluster.level) cluster.next_level = 0;
  return true;
}

bool merge_node_splits(ControlState* state, const NodeSurvey& node) {
  for (const SurveyedSplit& known : node.splits) {
    if (!advance_split(state, known.children, known.split) && !add_known_split(state, known))
      return false;
  }
  return node.splits.empty() || state->shard_map().fault().empty();
}

}  // namespace

std::vector<SurveyedSplit> surveyed_splits(const ControlState& state) {
  std::vector<SurveyedSplit> splits;
  splits.reserve(state.splits.size());
  for (const auto& [children, split] : state.splits) {
    splits.push_back({children, split, {state.groups[children], state.groups[children + 1]}});
  }
  return splits;
}

Objection merge_splits(ControlState* state, const Survey& survey, const RecoveryPlan& plan) {
  for (const auto& [number, node] : survey.nodes) {
    // The recovery that began the state's epoch has merged what that node knew.
    if (node.epoch < state->cluster.epoch || merge_node_splits(state, node)) continue;
    const Member* member = state->member(number);
    return {(member ? member->node_id : "a survivor") +
                " knows a split that does not fit this node's control state; run the command on "
                "that node, or stop it and make a plan that names it in --lost",
            true};
  }
  if (state->cluster.epoch >= plan.epoch) return {};
  for (const auto& [children, split] : plan.splits) {
    if (!advance_split(state, children, split))
      return outdated_plan("no survivor knows the split of " + group_name(split.parent));
  }
  return {};
}

Objection merge_topology(const Topology& topology, const Survey& survey, const RecoveryPlan& plan,
                         std::shared_ptr<const Topology>* out) {
  auto state = std::make_shared<ControlState>(*topology.control);
  if (Objection misfit = merge_splits(state.get(), survey, plan)) return misfit;
  *out = make_topology(topology.record, std::move(state), topology.own_number,
                       topology.election_timeout_ns);
  return {};
}

Splits unsettled_splits(const ControlState& state, const Survey& survey) {
  Splits unsettled;
  size_t position = 0;  // nodes list their splits in the same order
  for (const auto& [children, split] : state.splits) {
    const auto agrees = [position, phase = split.phase](const auto& node) {
      const std::vector<SurveyedSplit>& known = node.second.splits;
      return position < known.size() && known[position].split.phase == phase;
    };
    if (split.phase == SplitPhase::copying || !std::ranges::all_of(survey.nodes, agrees))
      unsettled[children] = split;
    ++position;
  }
  return unsettled;
}

bool is_unplanned_split(const RecoveryPlan& plan, uint32_t children, const Split& split) {
  return split.phase == SplitPhase::copying && !plan.splits.contains(children);
}

}  // namespace grey::kv
