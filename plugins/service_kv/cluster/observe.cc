#include "cluster/observe.h"

#include <algorithm>

#include "layout/placement.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

ObservedReplica observe_replica(const ClusterView& view, const GroupSummary& group,
                                const ReplicaReport& replica) {
  const GroupReport& leader = *group.leader;
  const bool self = replica.node == group.leader_number;
  const uint64_t lag =
      leader.last_index > replica.match_index ? leader.last_index - replica.match_index : 0;
  ObservedReplica out;
  out.placement = {replica.replica_id, replica.node, replica.role};
  out.live = self || replica.recently_active;
  out.up_to_date =
      self || (replica.progress == ReplicaProgress::replicate && lag <= kMaxHealthyLag);
  out.gained = replica.match_index;
  if (const GroupReport* own = report_of(view, replica.node, group.group)) {
    out.gained += own->received_bytes;
    out.has_inherited = own->split.has_inherited && own->replica_id == replica.replica_id;
  }
  return out;
}

// Whether all other nodes that reported have a link to it.
bool linked_by_all(const ClusterView& view, uint32_t number) {
  return std::all_of(view.reports.begin(), view.reports.end(), [number](const auto& each) {
    const std::vector<uint32_t>& linked = each.second.linked;
    return each.first == number || std::find(linked.begin(), linked.end(), number) != linked.end();
  });
}

void add_replica_states(const Topology& topology, const NodeReport& node, Observations* out) {
  for (const GroupReport& replica : node.groups) {
    if (replica.group >= out->groups.size()) continue;
    if (replica.split.is_forking) out->groups[replica.group].is_forking = true;
    if (replica.problem.empty()) continue;
    out->groups[replica.group].problem =
        std::string(topology.node_id(node.number)) + ": " + replica.problem;
  }
}

// A fork can take minutes. A group without a leader would hold up removals and rebuilds meanwhile.
void presume_forked_children(const ControlState& state, Observations* out) {
  for (const auto& [children, split] : state.splits) {
    const ObservedGroup& parent = out->groups[split.parent];
    if (split.phase != SplitPhase::copying || !split.forks() || !parent.known) continue;
    for (const uint32_t child : {children, children + 1}) {
      ObservedGroup& seen = out->groups[child];
      if (seen.known || state.groups[child].generation != 1) continue;
      seen.known = seen.is_presumed = true;
      for (const ReplicaPlacement& place : state.groups[child].replicas) {
        const ObservedReplica* source = parent.on(place.node_number);
        seen.replicas.push_back({place, source && source->live, source && source->up_to_date});
      }
    }
  }
}

}  // namespace

const GroupReport* report_of(const ClusterView& view, uint32_t node, uint32_t group) {
  const auto report = view.reports.find(node);
  if (report == view.reports.end()) return nullptr;
  const std::vector<GroupReport>& groups = report->second.groups;
  const auto found = std::lower_bound(
      groups.begin(), groups.end(), group,
      [](const GroupReport& each, uint32_t wanted) { return each.group < wanted; });
  return found != groups.end() && found->group == group ? &*found : nullptr;
}

uint32_t level_of_reports(const ClusterView& view) {
  uint32_t common = view.reports.empty() ? 0 : UINT32_MAX;
  for (const auto& [number, node] : view.reports) common = std::min(common, node.highest_level);
  return common;
}

Observations observe(const ClusterView& view, uint64_t now_ns) {
  Observations out;
  out.at_ns = now_ns;
  if (!view.topology) return out;
  out.plaintext_members = view.plaintext_members;
  for (uint32_t group = 0; group < view.topology->groups(); ++group) {
    ObservedGroup& seen = out.groups.emplace_back();
    if (view.topology->map.is_gone(group)) continue;
    const GroupSummary summary = summarize(view, group);
    if (!summary.leader) continue;
    if (group == kControlGroup) out.epoch = epoch_of(summary.term);
    seen.known = true;
    seen.leader = summary.leader_number;
    seen.joint = summary.leader->joint;
    seen.waits_for = summary.leader->waits_for;
    seen.retired = summary.leader->retired;
    seen.split = summary.leader->split;
    seen.least_bytes = summary.leader->bytes;
    for (const ReplicaReport& replica : summary.leader->replicas) {
      seen.replicas.push_back(observe_replica(view, summary, replica));
      if (replica.node == seen.leader) {
        seen.leader_is_corrupt = replica.progress == ReplicaProgress::snapshot;
      }
      if (const GroupReport* own = report_of(view, replica.node, group)) {
        seen.bytes = std::max(seen.bytes, own->bytes);
        if (replica.role != ReplicaRole::learner) {
          seen.least_bytes = std::min(seen.least_bytes, own->bytes);
        }
      }
    }
  }
  presume_forked_children(*view.topology->control, &out);
  for (const auto& [number, report] : view.reports) {
    add_replica_states(*view.topology, report, &out);
    out.has_shard_below_floor = out.has_shard_below_floor || report.leads_shard_below_floor;
    out.heard.insert(number);
    out.heard.insert(report.linked.begin(), report.linked.end());
    out.moved.insert(report.moved.begin(), report.moved.end());
    ObservedNode& node = out.nodes[number];
    node.reachable = linked_by_all(view, number);
    node.disk_free = report.disk_free;
    node.disk_bytes = report.disk_free == 0 ? 0 : report.disk_free + report.disk_used;
    node.version = report.version;
    node.control_revision = report.control_revision;
    node.level = report.level;
    node.highest_level = report.highest_level;
    node.gossip_generation = report.gossip_generation;
    node.api_address = report.api_address;
    node.gossip_address = report.gossip_address;
    node.zone = report.zone;
    for (const NodeNotice& notice : report.notices) {
      if (notice.topic == kBootstrapTopic) node.bootstrap_warning = notice.text;
    }
  }
  return out;
}

}  // namespace grey::kv
