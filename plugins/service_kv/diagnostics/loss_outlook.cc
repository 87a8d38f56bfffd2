#include "diagnostics/loss_outlook.h"

#include <algorithm>
#include <functional>

#include "control/what_if.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

using IsLost = std::function<bool(const Member&)>;

// A shard that is already short of its configured quorum still has its majority to lose.
bool would_stop(const GroupOutlook& group, uint32_t configured_quorum) {
  const uint32_t needed = std::min(configured_quorum, group.voters_before);
  return !group.has_quorum_after() || (group.live_before >= needed && group.live_after < needed);
}

// A WhatIf counts only the new voters, but a joint configuration needs the old ones too.
bool is_changing_voters(const ObservedGroup& group) {
  return std::ranges::any_of(group.replicas, [](const ObservedReplica& replica) {
    return replica.placement.role == ReplicaRole::outgoing ||
           replica.placement.role == ReplicaRole::incoming;
  });
}

bool has_lost_replica(const ControlState& state, const Observations& seen, uint32_t group,
                      const IsLost& is_lost) {
  const auto is_there = [&](const ReplicaPlacement& replica) {
    const Member* member = state.member(replica.node_number);
    return member && is_lost(*member);
  };
  return std::ranges::any_of(state.groups[group].replicas, is_there) ||
         (group < seen.groups.size() &&
          std::ranges::any_of(seen.groups[group].replicas, is_there, &ObservedReplica::placement));
}

LossEffect effect_of(const ControlState& state, const ShardMap& map, const Observations& seen,
                     const WhatIf& what_if, const IsLost& is_lost) {
  LossEffect effect;
  std::vector<bool> known(state.groups.size());
  for (const GroupOutlook& group : what_if.groups) {
    if (!map.is_live(group.group)) continue;
    if (!group.has_quorum_before() || is_changing_voters(seen.groups[group.group])) continue;
    known[group.group] = true;
    if (group.group == kControlGroup) {
      effect.stops_control = would_stop(group, 0);
    } else if (would_stop(group, state.cluster.write_quorum) ||
               would_stop(group, state.cluster.read_quorum)) {
      effect.stops.push_back(shard_of_group(group.group));
    }
  }
  for (uint32_t group = group_of_shard(0); group < known.size(); ++group) {
    if (known[group] || !map.is_live(group) || !has_lost_replica(state, seen, group, is_lost))
      continue;
    effect.unknown.push_back(shard_of_group(group));
  }
  return effect;
}

}  // namespace

LossOutlook loss_outlook(const ControlState& state, const Observations& seen) {
  LossOutlook outlook;
  const ShardMap map = state.shard_map();
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    const auto is_lost = [lost = number](const Member& each) { return each.number == lost; };
    outlook.nodes[number] =
        effect_of(state, map, seen, if_node_fails(state, seen, number), is_lost);
  }
  for (const ZoneOutlook& zone : zone_outlooks(state, seen)) {
    const auto is_lost = [&zone](const Member& each) { return each.zone == zone.zone; };
    outlook.zones[zone.zone] = effect_of(state, map, seen, zone.loss, is_lost);
  }
  return outlook;
}

}  // namespace grey::kv
