#include "split/split_plan.h"

#include <algorithm>

#include "control/placement_draft.h"
#include "control/placer.h"
#include "grey/glue/memory_share.h"

namespace grey::kv {

std::string shard_list(const std::vector<uint32_t>& groups) {
  constexpr size_t kNamedShards = 8;
  std::string text = groups.size() == 1 ? "shard " : "shards ";
  const size_t named = std::min(groups.size(), kNamedShards);
  for (size_t i = 0; i < named; ++i) {
    if (i != 0) text += i + 1 == groups.size() ? " and " : ", ";
    text += std::to_string(groups[i] - 1);
  }
  if (groups.size() > named) text += " and " + std::to_string(groups.size() - named) + " more";
  return text;
}

SplitPlanner::SplitPlanner(const ControlState& state, const Observations& seen)
    : state_(state), seen_(seen), map_(state.shard_map()), unknown_() {
  for (const auto& [children, split] : state.splits) {
    if (split.phase == SplitPhase::copying ||
        (split.phase == SplitPhase::committed && !awaits_only_down_nodes(children))) {
      occupy_nodes(split.parent);
    }
  }
}

void SplitPlanner::occupy_nodes(uint32_t parent) {
  for (const ReplicaPlacement& replica : state_.groups[parent].replicas) {
    splitting_[replica.node_number] = parent;
  }
}

const ObservedGroup& SplitPlanner::observed(uint32_t group) const {
  return group < seen_.groups.size() ? seen_.groups[group] : unknown_;
}

std::string SplitPlanner::node_id(uint32_t node) const {
  const Member* member = state_.member(node);
  return member ? member->node_id : "member #" + std::to_string(node);
}

std::string SplitPlanner::why_never(uint32_t group) const {
  if (map_.slots(group).size() < 2) {
    return "it has a single hash slot, which cannot be divided; spread its keys over more hash "
           "tags";
  }
  if (state_.groups.size() + 2 > kMaxGroups) {
    return "the cluster has used all " + std::to_string(kMaxGroups - 1) +
           " shard numbers; restore a backup into a new cluster with more shards";
  }
  return "";
}

std::string SplitPlanner::why_refused(uint32_t group) const {
  const std::vector<ReplicaPlacement>& replicas = state_.groups[group].replicas;
  std::string down;
  size_t up = 0;
  for (const ReplicaPlacement& replica : replicas) {
    if (seen_.heard.contains(replica.node_number)) {
      ++up;
    } else {
      down += (down.empty() ? "" : ", ") + node_id(replica.node_number);
    }
  }
  if (up <= replicas.size() / 2) {
    return "it has no quorum; start " + down + ", or see greyctl recover plan";
  }
  if (up < std::min<size_t>(state_.cluster.write_quorum, replicas.size())) {
    return "it has no write quorum; start " + down + ", or lower write_quorum";
  }
  return lack_of_disk_space(group);
}

std::string SplitPlanner::lack_of_disk_space(uint32_t group) const {
  const uint64_t needed = split_disk_bytes(observed(group).bytes);
  for (const ReplicaPlacement& replica : state_.groups[group].replicas) {
    const auto found = seen_.nodes.find(replica.node_number);
    if (found == seen_.nodes.end() || found->second.disk_bytes == 0) continue;
    const ObservedNode& node = found->second;
    const uint64_t reserve =
        std::max(kLeastFreeBytes, node.disk_bytes / 100 * (100 - kFullDiskPercent));
    if (node.disk_free >= needed + reserve) continue;
    return node_id(replica.node_number) + " has " + size_text(node.disk_free) +
           " of free disk space, but needs " + size_text(needed) + " for the split and " +
           size_text(reserve) + " in reserve; free disk space or add a node";
  }
  return "";
}

std::string SplitPlanner::why_later(uint32_t group) const {
  const GroupTarget& target = state_.groups[group];
  // A survivor may know splits that this control state lacks, and their numbers are taken.
  if (seen_.epoch > state_.cluster.epoch) return "greyctl recover apply must finish first";
  if (!observed(group).known) return "it has no leader";
  for (const ReplicaPlacement& replica : target.replicas) {
    const Member* member = state_.member(replica.node_number);
    if (!member || member->state != MemberPhase::active) {
      return "its replica on " + node_id(replica.node_number) + " must move first";
    }
  }
  if (!has_arrived(target, observed(group))) return "its replicas are moving";
  for (const ReplicaPlacement& replica : target.replicas) {
    const auto other = splitting_.find(replica.node_number);
    if (other == splitting_.end()) continue;
    return node_id(replica.node_number) + " is splitting " + shard_list({other->second}) + " first";
  }
  return "";
}

bool SplitPlanner::can_start(uint32_t group) const {
  return map_.is_live(group) && map_.children_of(group) == 0 && why_later(group).empty() &&
         why_never(group).empty() && why_refused(group).empty();
}

// A copy through the logs survives restarts, and needs no long-lived view. A volatile engine needs
// one too, because it is rebuilt from its logs.
bool SplitPlanner::may_fork(uint32_t abandoned_plans) const {
  constexpr uint32_t kForkingPlans = 2;
  return state_.cluster.level >= kForkLevel && seen_.has_durable_engine &&
         abandoned_plans < kForkingPlans;
}

std::vector<uint32_t> SplitPlanner::awaited_nodes(uint32_t children) const {
  std::vector<uint32_t> nodes;
  for (const uint32_t child : {children, children + 1}) {
    if (map_.is_gone(child)) continue;
    if (!observed(child).known || observed(child).replicas.empty()) nodes.push_back(0);
    for (const ObservedReplica& replica : observed(child).replicas) {
      if (replica.placement.role == ReplicaRole::learner || replica.has_inherited) continue;
      nodes.push_back(replica.placement.node_number);
    }
  }
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

bool SplitPlanner::awaits_only_down_nodes(uint32_t children) const {
  const std::vector<uint32_t> nodes = awaited_nodes(children);
  return !nodes.empty() && std::none_of(nodes.begin(), nodes.end(), [this](uint32_t node) {
    return node == 0 || seen_.heard.contains(node);
  });
}

}  // namespace grey::kv
