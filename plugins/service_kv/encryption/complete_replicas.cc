#include "encryption/complete_replicas.h"

#include <algorithm>

#include "cluster/gatherer.h"

namespace grey::kv {
namespace {

bool is_incomplete_replica(const GroupReport& replica) {
  return replica.role == GroupRole::failed ||
         (replica.role != GroupRole::removed && !replica.installed);
}

bool are_own_replicas_complete(const ClusterView& view) {
  if (!view.waiting_for.empty() || !view.topology || !view.topology->knows_placement())
    return false;
  const Topology& topology = *view.topology;
  const auto own = view.reports.find(topology.own_number);
  if (own == view.reports.end()) return false;
  const std::vector<GroupReport>& replicas = own->second.groups;
  const auto is_missing = [&](uint32_t group) {
    const bool is_placed_here = std::ranges::count(topology.placement(group), topology.own_number,
                                                   &ReplicaPlacement::node_number) != 0;
    return is_placed_here && !std::ranges::binary_search(replicas, group, {}, &GroupReport::group);
  };
  return std::ranges::none_of(replicas, is_incomplete_replica) && !is_missing(kControlGroup) &&
         std::ranges::none_of(topology.map.live(), is_missing);
}

}  // namespace

Async<bool> has_complete_replicas(Gatherer* gatherer) {
  const Gatherer::View view = co_await gatherer->gather_locally();
  co_return are_own_replicas_complete(*view);
}

}  // namespace grey::kv
