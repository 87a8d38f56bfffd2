#include "cluster/node_readiness.h"

#include <algorithm>
#include <boost/json.hpp>
#include <string>

namespace grey::kv {
namespace {

// Links show that enough voters are running. A working local replica also knows whether they have
// a leader; without one, requests are forwarded.
bool reaches_quorum(const Topology& topology, const NodeReport& own, uint32_t group) {
  size_t voters = 0;
  size_t reachable = 0;
  for (const ReplicaPlacement& replica : topology.placement(group)) {
    if (replica.role == ReplicaRole::learner) continue;
    ++voters;
    const uint32_t node = replica.node_number;
    if (node == own.number || std::ranges::count(own.linked, node) != 0) ++reachable;
  }
  const auto local = std::ranges::lower_bound(own.groups, group, {}, &GroupReport::group);
  if (local == own.groups.end() || local->group != group) return reachable > voters / 2;
  if (local->role == GroupRole::failed) return reachable > voters / 2 + 1;
  return reachable > voters / 2 && local->quorum_reachable;
}

std::string why_node_is_not_ready(const ClusterView& view) {
  if (!view.waiting_for.empty()) return view.waiting_for;
  const Topology& topology = *view.topology;
  const Member* member = topology.control->member(topology.own_number);
  if (!topology.knows_placement() || !member || member->state == MemberPhase::joining) {
    return "this node is still joining the cluster";
  }
  const NodeReport& own = view.reports.at(topology.own_number);
  for (const uint32_t group : topology.map.live()) {
    if (!reaches_quorum(topology, own, group)) continue;
    return view.rules_unconfirmed ? "this node cannot confirm its access rules" : "";
  }
  return "this node reaches the quorum of no shard";
}

}  // namespace

Document node_ready_document(const ClusterView& view) {
  const std::string reason = why_node_is_not_ready(view);
  boost::json::object out{{"ready", reason.empty()}, {"scope", "node"}};
  if (!reason.empty()) out["reasons"].emplace_array().emplace_back(reason);
  out["as_of_ms"] = view.as_of_ms;
  return {reason.empty() ? 200U : 503U, boost::json::serialize(out)};
}

}  // namespace grey::kv
