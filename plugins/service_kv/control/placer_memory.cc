#include "control/placer_memory.h"

#include <algorithm>

#include "layout/placement.h"

namespace grey::kv {
namespace {

bool has_lagging_replica(const Observations& seen, uint32_t node) {
  return std::ranges::any_of(seen.groups, [node](const ObservedGroup& group) {
    const ObservedReplica* replica = group.on(node);
    return replica && !replica->up_to_date;
  });
}

}  // namespace

void PlacerMemory::see(const ControlState& state, const Observations& seen) {
  now_ns_ = seen.at_ns;
  std::map<Pair, Fill> fills;
  shards_.resize(state.groups.size());
  const ShardMap map = state.shard_map();
  for (uint32_t group = group_of_shard(0); group < state.groups.size(); ++group) {
    if (!map.is_live(group)) continue;
    Shard& shard = shards_[group];
    std::vector<uint32_t> nodes;
    for (const auto& replica : state.groups[group].replicas) nodes.push_back(replica.node_number);
    std::sort(nodes.begin(), nodes.end());
    if (!shard.nodes.empty() && shard.nodes != nodes) shard.moved_ns = now_ns_;
    shard.nodes = std::move(nodes);
    see_fills(group, state.groups[group], seen.groups[group], &fills);
  }
  fills_ = std::move(fills);
  std::erase_if(stuck_ns_,
                [this](const auto& pair) { return pair.second + kPlacerPauseNs <= now_ns_; });
  see_outages(state, seen);
}

void PlacerMemory::see_outages(const ControlState& state, const Observations& seen) {
  std::map<uint32_t, uint64_t> down_since_ns;
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    if (!seen.nodes.contains(number) && !seen.heard.contains(number)) {
      down_since_ns[number] = now_ns_ - downtime_ns(number);
    } else if (downtime_ns(number) >= kRestartGraceNs) {
      returned_ns_[number] = now_ns_;
    }
  }
  down_since_ns_ = std::move(down_since_ns);
  std::erase_if(returned_ns_, [&](const auto& each) {
    return each.second + kCatchUpGraceNs <= now_ns_ || down_since_ns_.contains(each.first) ||
           !has_lagging_replica(seen, each.first);
  });
}

uint64_t PlacerMemory::downtime_ns(uint32_t node) const {
  const auto since = down_since_ns_.find(node);
  return since == down_since_ns_.end() ? 0 : now_ns_ - std::min(now_ns_, since->second);
}

void PlacerMemory::see_fills(uint32_t group, const GroupTarget& target, const ObservedGroup& seen,
                             std::map<Pair, Fill>* fills) {
  for (const ReplicaPlacement& wanted : target.replicas) {
    const ObservedReplica* replica = seen.on(wanted.node_number);
    const bool arrived = replica && (replica->placement.role == ReplicaRole::voter ||
                                     (replica->up_to_date && replica->live));
    if (arrived) continue;
    const Pair pair{group, wanted.node_number};
    const uint64_t gained = replica ? replica->gained : 0;
    const auto before = fills_.find(pair);
    // Without a leader nobody fills it, which says nothing about the node.
    const bool gains = before == fills_.end() || !seen.known || gained > before->second.gained;
    const Fill fill = gains ? Fill{gained, now_ns_} : before->second;
    if (now_ns_ - fill.since_ns >= kStuckAfterNs) stuck_ns_[pair] = now_ns_;
    fills->emplace(pair, fill);
  }
}

bool PlacerMemory::stuck(uint32_t group, uint32_t node) const {
  return stuck_ns_.contains({group, node});
}

bool PlacerMemory::stalled_now(uint32_t group, uint32_t node) const {
  const auto fill = fills_.find({group, node});
  return fill != fills_.end() && now_ns_ - fill->second.since_ns >= kStuckAfterNs;
}

bool PlacerMemory::moved_lately(uint32_t group) const {
  const uint64_t moved_ns = shards_[group].moved_ns;
  return moved_ns != 0 && now_ns_ - moved_ns < kPlacerPauseNs;
}

}  // namespace grey::kv
