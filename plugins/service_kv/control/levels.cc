#include "control/levels.h"

#include <algorithm>
#include <utility>

#include "control/membership.h"
#include "layout/short_revisions.h"

namespace grey::kv {

uint32_t common_level(const ControlState& state, const Observations& seen) {
  uint32_t common = UINT32_MAX;
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    const auto node = seen.nodes.find(number);
    if (node == seen.nodes.end()) return 0;
    common = std::min(common, node->second.highest_level);
  }
  return common;
}

std::string why_not_finalize(const ControlState& state, const Observations& seen) {
  uint32_t highest = state.cluster.level;
  for (const auto& [number, node] : seen.nodes) highest = std::max(highest, node.highest_level);
  std::vector<std::string> away;
  std::vector<std::string> older;
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    const auto node = seen.nodes.find(number);
    if (node == seen.nodes.end()) {
      away.push_back(member.node_id);
    } else if (node->second.highest_level < highest) {
      older.push_back(member.node_id);
    }
  }
  const auto list = [](const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names) text.append(text.empty() ? "" : ", ").append(name);
    return text;
  };
  if (away.size() == 1) {
    return away[0] + " is down, so its version is unknown: start it, or remove it from the cluster";
  }
  if (!away.empty()) {
    return list(away) +
           " are down, so their versions are unknown: start them, or remove them from the cluster";
  }
  if (older.size() == 1) return older[0] + " runs an older version: upgrade it first";
  return older.empty() ? "" : list(older) + " run an older version: upgrade them first";
}

std::vector<std::string> without_next_level(const ControlState& state, const Observations& seen) {
  std::vector<std::string> names;
  for (const auto& [number, member] : state.members) {
    const auto node = seen.nodes.find(number);
    const bool ready = node != seen.nodes.end() && node->second.level >= state.cluster.next_level;
    if (member.belongs() && !ready) names.push_back(member.node_id);
  }
  return names;
}

void advance_level(ControlState* state, const Observations& seen, uint64_t now_ms) {
  ClusterWish& cluster = state->cluster;
  if (cluster.next_level == 0) return;
  for (const auto& [number, member] : state->members) {
    if (!member.belongs()) continue;
    const auto node = seen.nodes.find(number);
    if (node == seen.nodes.end() || node->second.level < cluster.next_level) return;
  }
  cluster.level = std::exchange(cluster.next_level, 0);
  for (auto& [id, job] : state->jobs) {
    if (job.kind == JobKind::finalize && job.state == JobState::running) {
      end_job(&job, JobState::done, "", now_ms);
    }
  }
}

void advance_keyspace_revisions(ControlState* state, const Observations& seen) {
  const bool was_recovered = state->cluster.epoch != 0 || seen.epoch != 0;
  if (state->cluster.level >= kKeyspaceExtensionsLevel && seen.has_shard_below_floor &&
      !was_recovered) {
    adopt_short_revisions(state);
  }
}

}  // namespace grey::kv
