#include "control/placement_draft.h"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>

#include "grey/glue/crc32c.h"
#include "layout/outages.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

// Spreads the replicas of one node over many others where nothing else tells these apart.
uint32_t preference(uint32_t group, uint32_t number) {
  const uint32_t pair[] = {group, number};
  return crc32c({reinterpret_cast<const uint8_t*>(pair), sizeof(pair)});
}

void move_to_front(std::vector<uint32_t>* order, uint32_t node) {
  const auto found = std::find(order->begin(), order->end(), node);
  if (found != order->end()) std::rotate(order->begin(), found, found + 1);
}

}  // namespace

PlacementDraft::PlacementDraft(const ControlState& state, const Observations& seen,
                               const PlacerMemory& memory, uint32_t factor)
    : memory_(memory), factor_(factor), write_quorum_(state.cluster.write_quorum) {
  add_nodes(state, seen);
  const ShardMap map = state.shard_map();
  shards.reserve(map.shards());
  for (uint32_t group = group_of_shard(0); group < state.groups.size(); ++group) {
    if (!map.is_live(group)) continue;
    add_shard(group, state.groups[group], seen.groups[group]);
    const uint32_t children = map.children_of(group);
    if (children == 0) continue;
    shards.back().splits = shards.back().keeps_leader = true;
    const uint64_t bytes = seen.groups[group].bytes;
    const uint64_t copied = seen.groups[children].bytes + seen.groups[children + 1].bytes;
    reserve_for_split(state.groups[children], bytes - std::min(bytes, copied));
  }
}

// The nodes' reports already include what has been copied, and the parents that are not deleted.
void PlacementDraft::reserve_for_split(const GroupTarget& children, uint64_t bytes) {
  for (const ReplicaPlacement& replica : children.replicas) {
    const uint32_t node = position_of(replica.node_number);
    if (node != kNoNode) nodes[node].disk_used += bytes;
  }
}

void PlacementDraft::add_nodes(const ControlState& state, const Observations& seen) {
  std::map<std::string, uint32_t> zones;
  const std::set<uint32_t> dead = dead_members(state);
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    DraftNode node;
    node.member = &member;
    node.is_dead = dead.contains(number);
    const std::string zone = member.zone.empty() ? "\n" + std::to_string(number) : member.zone;
    node.zone = zones.emplace(zone, static_cast<uint32_t>(zones.size())).first->second;
    const auto found = seen.nodes.find(number);
    if (found != seen.nodes.end()) {
      const uint64_t free = found->second.disk_free;
      node.is_up = member.state == MemberPhase::active && found->second.reachable;
      node.takes = node.is_up && (free == 0 || free > kLeastFreeBytes);
      node.disk_bytes = found->second.disk_bytes;
      node.disk_used = node.disk_bytes - std::min(node.disk_bytes, found->second.disk_free);
    }
    nodes.push_back(node);
  }
}

uint32_t PlacementDraft::position_of(uint32_t number) const {
  const auto found = std::lower_bound(
      nodes.begin(), nodes.end(), number,
      [](const DraftNode& node, uint32_t wanted) { return node.member->number < wanted; });
  const bool known = found != nodes.end() && found->member->number == number;
  return known ? static_cast<uint32_t>(found - nodes.begin()) : kNoNode;
}

void PlacementDraft::add_shard(uint32_t group, const GroupTarget& target,
                               const ObservedGroup& seen) {
  DraftShard& shard = shards.emplace_back();
  shard.group = group;
  shard.target = &target;
  shard.seen = &seen;
  shard.bytes = seen.bytes;
  for (const ObservedReplica& replica : seen.replicas) {
    const uint32_t node = position_of(replica.placement.node_number);
    if (replica.placement.role != ReplicaRole::voter || node == kNoNode) continue;
    shard.voters |= only(node);
    if (replica.live) shard.live |= only(node);
  }
  for (const ReplicaPlacement& replica : target.replicas) {
    const uint32_t node = position_of(replica.node_number);
    if (node != kNoNode) shard.nodes.push_back(node);
  }
  shard.fixed = !seen.known || seen.joint;
  if (!shard.fixed) keep_voters(&shard);
  if (shard.nodes.empty()) shard.fixed = true;
  for (const uint32_t node : shard.nodes) {
    shard.holds |= only(node);
    ++nodes[node].replicas;
    nodes[node].bytes += shard.bytes;
    if (!(shard.voters & only(node))) nodes[node].disk_used += shard.bytes;
  }
  if (!shard.nodes.empty()) ++nodes[shard.nodes.front()].leads;
  shard.arrived =
      !shard.fixed && shard.holds == shard.voters && seen.replicas.size() == shard.nodes.size();
  shard.begun = shard.nodes;
}

// A target must never make a group smaller than it is, unless it has more than its factor.
void PlacementDraft::keep_voters(DraftShard* shard) const {
  const auto worth = [this, shard](uint32_t node) {
    return std::make_tuple(!nodes[node].takes, !(shard->live & only(node)), node);
  };
  std::vector<uint32_t> others;
  for (uint32_t node = 0; node < nodes.size(); ++node) {
    const auto& kept = shard->nodes;
    if (!(shard->voters & only(node))) continue;
    if (std::find(kept.begin(), kept.end(), node) == kept.end()) others.push_back(node);
  }
  std::sort(others.begin(), others.end(),
            [&worth](uint32_t a, uint32_t b) { return worth(a) < worth(b); });
  for (const uint32_t node : others) {
    if (shard->nodes.size() >= factor_) return;
    shard->nodes.push_back(node);
  }
}

uint32_t PlacementDraft::crowding(const DraftShard& shard, uint32_t from, uint32_t to) const {
  std::array<uint8_t, kMaxMembers> by_zone{};
  uint32_t pairs = 0;
  const auto count = [&](uint32_t node) {
    if (node != kNoNode) pairs += by_zone[nodes[node].zone]++;
  };
  for (const uint32_t node : shard.nodes) count(node == from ? kNoNode : node);
  count(to);
  return pairs;
}

bool PlacementDraft::has_room(const DraftShard& shard, uint32_t node) const {
  const DraftNode& taker = nodes[node];
  if (!taker.takes || (shard.holds & only(node))) return false;
  // Where the size of the disk is unknown, its node refuses writes in time by itself.
  return (shard.voters & only(node)) || taker.disk_bytes == 0 ||
         taker.disk_used + shard.bytes <= taker.disk_bytes / 100 * kFullDiskPercent;
}

bool PlacementDraft::can_take(const DraftShard& shard, uint32_t node) const {
  return has_room(shard, node) &&
         ((shard.voters & only(node)) || !memory_.stuck(shard.group, number(node)));
}

uint32_t PlacementDraft::best_for(const DraftShard& shard, uint32_t from, bool also_stuck) const {
  const uint32_t replaced = from == kNoNode ? 0 : number(from);
  const auto cost = [&](uint32_t node) {
    const bool has_data = shard.voters & only(node);
    const bool successor = replaced != 0 && nodes[node].member->replaces == replaced;
    return std::make_tuple(crowding(shard, from, node), !has_data, !successor, nodes[node].replicas,
                           preference(shard.group, number(node)));
  };
  uint32_t best = kNoNode;
  for (uint32_t node = 0; node < nodes.size(); ++node) {
    const bool able = also_stuck ? has_room(shard, node) : can_take(shard, node);
    if (able && (best == kNoNode || cost(node) < cost(best))) best = node;
  }
  return best;
}

void PlacementDraft::move(DraftShard* shard, uint32_t from, uint32_t to, MoveReason why) {
  moves.push_back({static_cast<uint32_t>(shard - shards.data()), from, to, why});
  shard->moves = true;
  const bool leads = shard->nodes.front() == from;
  if (from == kNoNode) {
    shard->nodes.push_back(to);
  } else {
    std::replace(shard->nodes.begin(), shard->nodes.end(), from, to);
    --nodes[from].replicas;
    nodes[from].leads -= leads;
    nodes[from].bytes -= shard->bytes;
  }
  shard->holds |= only(to);
  ++nodes[to].replicas;
  nodes[to].leads += leads;
  nodes[to].bytes += shard->bytes;
  if (!(shard->voters & only(to))) nodes[to].disk_used += shard->bytes;
}

void PlacementDraft::drop(DraftShard* shard, uint32_t node) {
  const bool leads = shard->nodes.front() == node;
  std::erase(shard->nodes, node);
  std::erase(shard->begun, node);
  --nodes[node].replicas;
  nodes[node].bytes -= shard->bytes;
  if (!leads) return;
  --nodes[node].leads;
  ++nodes[shard->nodes.front()].leads;
}

void PlacementDraft::lead(DraftShard* shard, uint32_t node) {
  count_as_leader(shard, node);
  move_to_front(&shard->begun, node);
}

void PlacementDraft::count_as_leader(DraftShard* shard, uint32_t node) {
  --nodes[shard->nodes.front()].leads;
  ++nodes[node].leads;
  move_to_front(&shard->nodes, node);
}

}  // namespace grey::kv
