#include "control/what_if.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "control/placement_draft.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

using Concerned = std::function<bool(const Member&)>;

// Every voter on a node that `fails` is dead afterwards; one that `leaves` is no voter any more.
WhatIf outlook(const ControlState& state, const Observations& seen, const Concerned& fails,
               const Concerned& leaves) {
  WhatIf out;
  const ShardMap map = state.shard_map();
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    if (!map.is_live(group)) continue;
    if (group >= seen.groups.size() || !seen.groups[group].known) {
      ++out.unknown;
      continue;
    }
    GroupOutlook& each = out.groups.emplace_back();
    each.group = group;
    for (const ObservedReplica& replica : seen.groups[group].replicas) {
      const ReplicaRole role = replica.placement.role;
      if (role == ReplicaRole::learner || role == ReplicaRole::outgoing) continue;
      const Member* member = state.member(replica.placement.node_number);
      const bool live = replica.live && replica.up_to_date;
      ++each.voters_before;
      each.live_before += live;
      if (member && leaves(*member)) continue;
      ++each.voters_after;
      each.live_after += live && !(member && fails(*member));
    }
  }
  return out;
}

// 0 is worst; 3 is nothing to mention.
int severity(const GroupOutlook& group) {
  if (!group.has_quorum_before()) return 1;  // and so it cannot leave anybody out
  if (!group.has_quorum_after()) return 0;
  return group.live_after == group.voters_after / 2 + 1 ? 2 : 3;
}

WhatIf judged(WhatIf out) {
  std::vector<std::pair<int, uint32_t>> worst;
  for (const GroupOutlook& group : out.groups) {
    const int how = severity(group);
    if (how == 0) ++out.stopped;
    if (how == 1) ++out.without_quorum;
    if (how == 2) ++out.fragile;
    if (how < 3) worst.emplace_back(how, group.group);
  }
  std::sort(worst.begin(), worst.end());
  for (size_t i = 0; i < std::min(worst.size(), kNamedGroups); ++i) {
    out.named.push_back(worst[i].second);
  }
  return out;
}

struct Room {
  uint64_t needed = 0;  // for what has to move
  uint64_t free = 0;    // on nodes that stay
  bool known = true;
};

Room room_without(const ControlState& state, const Observations& seen, uint32_t node) {
  Room room;
  for (const auto& [number, member] : state.members) {
    if (number == node || member.state != MemberPhase::active) continue;
    const auto found = seen.nodes.find(number);
    if (found == seen.nodes.end() || found->second.disk_bytes == 0) {
      room.known = false;
      continue;
    }
    const uint64_t total = found->second.disk_bytes;
    const uint64_t used = total - std::min(total, found->second.disk_free);
    const uint64_t usable = total / 100 * kFullDiskPercent;
    room.free += usable - std::min(usable, used);
  }
  const ShardMap map = state.shard_map();
  for (const uint32_t group : map.live()) {
    for (const ReplicaPlacement& replica : state.groups[group].replicas) {
      const Member* member = state.member(replica.node_number);
      const bool moves =
          replica.node_number == node || (member && member->state == MemberPhase::draining);
      if (moves && group < seen.groups.size()) room.needed += seen.groups[group].bytes;
    }
  }
  return room;
}

std::string gigabytes(uint64_t bytes) {
  return std::to_string((bytes + (1 << 30) - 1) >> 30) + " GiB";
}

}  // namespace

WhatIf if_given_up(const ControlState& state, const Observations& seen, uint32_t node) {
  const auto leaves = [node](const Member& member) {
    return member.number == node || !member.belongs();
  };
  return judged(outlook(state, seen, leaves, leaves));
}

uint32_t short_of_write_quorum(const ControlState& state, const Observations& seen) {
  const auto nobody = [](const Member&) { return false; };
  const WhatIf now = outlook(state, seen, nobody, nobody);
  return static_cast<uint32_t>(
      std::count_if(now.groups.begin(), now.groups.end(), [&state](const GroupOutlook& group) {
        const uint32_t wanted = std::min(state.cluster.write_quorum, group.voters_before);
        return group.group != kControlGroup && group.has_quorum_before() &&
               group.live_before < wanted;
      }));
}

WhatIf if_zone_fails(const ControlState& state, const Observations& seen, const std::string& zone) {
  const auto fails = [&zone](const Member& member) { return member.zone == zone; };
  return judged(
      outlook(state, seen, fails, [](const Member& member) { return !member.belongs(); }));
}

WhatIf if_node_fails(const ControlState& state, const Observations& seen, uint32_t node) {
  const auto fails = [node](const Member& member) { return member.number == node; };
  return judged(
      outlook(state, seen, fails, [](const Member& member) { return !member.belongs(); }));
}

std::vector<ZoneOutlook> zone_outlooks(const ControlState& state, const Observations& seen) {
  std::map<std::string, uint32_t> zones;
  for (const auto& [number, member] : state.members) {
    if (member.belongs() && !member.zone.empty()) ++zones[member.zone];
  }
  std::vector<ZoneOutlook> out;
  for (const auto& [zone, members] : zones) {
    out.push_back({zone, members, if_zone_fails(state, seen, zone)});
  }
  return out;
}

std::string why_not_remove(const ControlState& state, const Observations& seen, uint32_t node) {
  const auto staying =
      std::count_if(state.members.begin(), state.members.end(), [node](const auto& each) {
        return each.first != node && each.second.state == MemberPhase::active;
      });
  if (staying == 0) return "no other active node would be left";
  size_t most = 0;  // replicas that some shard has
  for (uint32_t group = group_of_shard(0); group < state.groups.size(); ++group) {
    most = std::max(most, state.groups[group].replicas.size());
  }
  const size_t factor = std::min<size_t>(state.cluster.replication_factor, most);
  if (static_cast<size_t>(staying) < factor) {
    return "shards have " + std::to_string(factor) + " replicas, but only " +
           std::to_string(staying) +
           " nodes would remain: add a node first, or run greyctl cluster set replication_factor=" +
           std::to_string(staying);
  }
  const Room room = room_without(state, seen, node);
  if (room.known && room.needed > room.free) {
    return gigabytes(room.needed) + " must move, but the other nodes have disk space for only " +
           gigabytes(room.free) + ": add a node first";
  }
  return "";
}

bool holds_nothing(const ControlState& state, const Observations& seen, uint32_t node) {
  if (seen.groups.size() != state.groups.size()) return false;
  const ShardMap map = state.shard_map();
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    if (map.is_gone(group)) continue;
    const ObservedGroup& now = seen.groups[group];
    if (!now.known || now.joint) return false;
    const ReplicaPlacement* wanted = state.groups[group].on(node);
    const ObservedReplica* held = now.on(node);
    const bool control = group == kControlGroup;
    if (wanted && !(control && wanted->role == ReplicaRole::learner)) return false;
    if (held && !(control && held->placement.role == ReplicaRole::learner)) return false;
  }
  return true;
}

}  // namespace grey::kv
