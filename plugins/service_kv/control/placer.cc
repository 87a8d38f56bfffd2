#include "control/placer.h"

#include <algorithm>
#include <bit>
#include <set>

#include "control/control_group.h"
#include "control/next_target.h"
#include "control/placer_steps.h"
#include "layout/move_settings.h"
#include "layout/outages.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

const char* reason_for(MoveReason why) {
  switch (why) {
    case MoveReason::leaving:
      return "a node is leaving or failed to catch up";
    case MoveReason::dead:
      return "rebuilding the replica of a dead node";
    case MoveReason::too_few:
      return "too few replicas";
    case MoveReason::zones:
      return "replicas share a zone";
    case MoveReason::replicas:
      return "balancing replica counts";
    case MoveReason::bytes:
      return "balancing data size";
  }
  return "";
}

uint32_t wanted_factor(const ControlState& state) {
  const ClusterWish& cluster = state.cluster;
  if (!cluster.factor_grows) return cluster.replication_factor;
  return std::max(cluster.replication_factor, std::min(state.active_members(), kUsualFactor));
}

class Placer {
 public:
  Placer(const ControlState& state, const Observations& seen, PlacerMemory* memory, uint32_t factor)
      : state_(state),
        seen_(seen),
        memory_(memory),
        draft_(state, seen, *memory, factor),
        fills_in_(draft_.nodes.size()),
        fills_out_(draft_.nodes.size()) {}

  PlacerPlan make() {
    report_nodes();
    for (const DraftShard& shard : draft_.shards) look_at(shard);
    empty_leaving_nodes(&draft_, &plan_.blockers);
    reach_factor(&draft_, &plan_.blockers);
    spread_over_zones(&draft_, &plan_.blockers);
    plan_.rests = reason_to_rest();
    if (plan_.rests.empty()) even_replicas(&draft_);
    if (plan_.rests.empty() && draft_.moves.empty()) {
      even_bytes(&draft_, &memory_->evening_bytes);
    }
    if (draft_.moves.empty() && !repairs_ && !unknown_) balance_leaders();
    begin_moves();
    write_control_group();
    for (const DraftShard& shard : draft_.shards) write(shard);
    write_groups_of_splits();
    return std::move(plan_);
  }

 private:
  void report_nodes() {
    Outages outages = outages_of(state_);
    for (uint32_t position = 0; position < draft_.nodes.size(); ++position) {
      const DraftNode& node = draft_.nodes[position];
      const auto seen = seen_.nodes.find(node.member->number);
      const bool away = seen == seen_.nodes.end() || !seen->second.reachable;
      if (!away || node.member->state == MemberPhase::joining) continue;
      // The survivors of a finished rebuild are balanced, and split their shards, as usual.
      if (outages[node.member->number].job != 0 && !node.is_dead && node.replicas == 0) continue;
      away_ |= only(position);
      if (!node.leaves()) continue;
      plan_.blockers.push_back({std::nullopt, node.member->number,
                                node.member->node_id + " is down: start it, or use --force",
                                BlockerKind::obstacle});
    }
  }

  // What is on its way to the shard's target already.
  void look_at(const DraftShard& shard) {
    if (!shard.seen->known) return report_unknown(shard);
    if (shard.fixed || shard.arrived) return;
    uint32_t staying = 0;  // voters that nothing drives away
    for (uint32_t node = 0; node < draft_.nodes.size(); ++node) {
      if ((shard.voters & only(node)) && !draft_.nodes[node].leaves()) ++staying;
      if ((shard.holds & ~shard.voters) & only(node)) report_fill(shard, node);
    }
    if (staying < shard.nodes.size()) repairs_ = true;
  }

  void report_unknown(const DraftShard& shard) {
    unknown_ = true;
    const auto heard = std::count_if(shard.nodes.begin(), shard.nodes.end(), [this](uint32_t node) {
      const auto seen = seen_.nodes.find(draft_.number(node));
      return seen != seen_.nodes.end() && seen->second.reachable;
    });
    const size_t quorum = shard.target->replicas.size() / 2 + 1;
    if (static_cast<size_t>(heard) >= quorum) {
      return plan_.blockers.push_back({shard.group, 0, "has no leader now", BlockerKind::unclear});
    }
    plan_.blockers.push_back({shard.group, 0,
                              "has no quorum: start its nodes, or see greyctl recover plan",
                              BlockerKind::obstacle});
  }

  void report_fill(const DraftShard& shard, uint32_t node) {
    const uint32_t number = draft_.number(node);
    const std::string& name = draft_.nodes[node].member->node_id;
    const ObservedReplica* replica = shard.seen->on(number);
    if (replica && replica->live && replica->up_to_date) return;
    ++fills_in_[node];
    if (uint32_t* out = fills_out_of(shard)) ++*out;
    const bool stuck = memory_->stuck(shard.group, number);
    const bool away = replica && !replica->live;
    plan_.blockers.push_back({shard.group, number,
                              name + (stuck  ? " has made no progress for at least a minute"
                                      : away ? " does not respond"
                                             : " is catching up"),
                              stuck  ? BlockerKind::obstacle
                              : away ? BlockerKind::unclear
                                     : BlockerKind::progress});
  }

  // Its leader sends whatever fills a replica. Null: that one is no member any more.
  uint32_t* fills_out_of(const DraftShard& shard) {
    for (uint32_t node = 0; node < draft_.nodes.size(); ++node) {
      if (draft_.number(node) == shard.seen->leader) return &fills_out_[node];
    }
    return nullptr;
  }

  std::string reason_to_rest() const {
    if (!draft_.moves.empty() || repairs_) return "replicas are being repaired or moved";
    if (away_ != 0) return draft_.nodes[std::countr_zero(away_)].member->node_id + " is down";
    if (unknown_) return "a shard has no leader";
    return versions_differ() ? "nodes run different versions" : "";
  }

  bool versions_differ() const {
    std::set<std::string> versions;
    for (const DraftNode& node : draft_.nodes) {
      const auto seen = seen_.nodes.find(node.member->number);
      if (seen != seen_.nodes.end()) versions.insert(seen->second.version);
    }
    return versions.size() > 1;
  }

  void balance_leaders() {
    plan_.leaders_wait = memory_->node_is_catching_up();
    if (plan_.leaders_wait) return;
    if (away_ != 0) {
      if (may_be_restarting()) return;
      const ClusterWish& cluster = state_.cluster;
      discount_failed_nodes(&draft_, away_, std::max(cluster.write_quorum, cluster.read_quorum));
    } else if (versions_differ() && replicas_are_uneven()) {
      return;
    }
    even_leads(&draft_);
  }

  bool may_be_restarting() const {
    const uint64_t grace_ns = versions_differ() ? kUpgradeGraceNs : kRestartGraceNs;
    for (uint32_t node = 0; node < draft_.nodes.size(); ++node) {
      if ((away_ & only(node)) && memory_->downtime_ns(draft_.number(node)) < grace_ns) return true;
    }
    return false;
  }

  // Leaderships move with their replicas, so balancing them first would transfer them twice.
  bool replicas_are_uneven() const {
    PlacementDraft trial = draft_;
    even_replicas(&trial);
    return !trial.moves.empty();
  }

  bool has_slot(const Move& move) {
    const DraftShard& shard = draft_.shards[move.shard];
    if (shard.voters & only(move.to)) return true;  // it has the data
    const bool balance = move.why == MoveReason::replicas || move.why == MoveReason::bytes;
    // Balancing leaves half of the slots to repairs.
    const uint64_t moves = kConcurrentMoves.value_in(state_);
    const uint64_t limit = balance ? (moves + 1) / 2 : moves;
    const uint32_t* out = fills_out_of(shard);
    return fills_in_[move.to] < limit && (!out || *out < limit);
  }

  void begin(const Move& move) {
    DraftShard& shard = draft_.shards[move.shard];
    if (move.from == kNoNode) {
      shard.begun.push_back(move.to);
    } else {
      std::replace(shard.begun.begin(), shard.begun.end(), move.from, move.to);
    }
    shard.reason = reason_for(move.why);
    if (shard.voters & only(move.to)) return;
    ++fills_in_[move.to];
    if (uint32_t* out = fills_out_of(shard)) ++*out;
  }

  void begin_moves() {
    const std::vector<Move>& moves = draft_.moves;
    for (size_t i = 0; i < moves.size();) {
      // Half of an exchange would be taken back by the next look.
      const size_t end = i + (moves[i].why == MoveReason::bytes ? 2 : 1);
      const bool fits = has_slot(moves[i]) && has_slot(moves[end - 1]);
      if (!fits) plan_.moves_waiting += end - i;
      for (; i < end; ++i) {
        if (fits) begin(moves[i]);
      }
    }
  }

  void write_control_group() {
    const ObservedGroup& seen = seen_.groups[kControlGroup];
    if (!seen.known || seen.joint) return;
    const std::vector<Seat> seats = control_group_seats(state_, seen_);
    if (seats.empty()) return;
    const std::set<uint32_t> dead = dead_members(state_);
    for (const Seat& seat : seats) {
      if (seat.role != ReplicaRole::voter || !dead.contains(seat.node)) continue;
      plan_.blockers.push_back({kControlGroup, seat.node,
                                "too few other nodes or zones can vote: add a node",
                                BlockerKind::obstacle});
    }
    const auto next = next_target(state_.groups[kControlGroup], seen, seats);
    if (next) plan_.targets.push_back({kControlGroup, *next, "membership changed"});
  }

  void write(const DraftShard& shard) {
    if (shard.fixed) return;
    std::vector<Seat> seats;
    for (const uint32_t node : shard.begun) seats.push_back({draft_.number(node)});
    auto next = next_target(*shard.target, *shard.seen, seats);
    if (!next) return;
    const std::string reason = shard.reason.empty() ? "membership changed" : shard.reason;
    plan_.targets.push_back({shard.group, std::move(*next), reason});
  }

  void write_groups_of_splits() {
    for (const auto& [children, split] : state_.splits) {
      if (split.phase == SplitPhase::committed) drop_lost_members(split.parent);
      if (split.phase != SplitPhase::copying) continue;
      drop_lost_members(children);
      drop_lost_members(children + 1);
    }
  }

  // A loading or retired group gets no new replicas. It keeps the voters that it still has, even
  // one that a recovery has chosen outside its target.
  void drop_lost_members(uint32_t group) {
    const GroupTarget& target = state_.groups[group];
    const ObservedGroup& seen = seen_.groups[group];
    const auto is_lost = [this](const ReplicaPlacement& replica) {
      const Member* member = state_.member(replica.node_number);
      return !member || !member->belongs();
    };
    if (!seen.has_leader() || seen.joint || std::ranges::none_of(target.replicas, is_lost)) return;
    std::vector<Seat> seats;
    for (const ObservedReplica& replica : seen.replicas) {
      if (replica.placement.role != ReplicaRole::voter || is_lost(replica.placement)) continue;
      seats.push_back({replica.placement.node_number});
    }
    const auto next = seats.empty() ? std::nullopt : next_target(target, seen, seats);
    if (next) plan_.targets.push_back({group, *next, "membership changed"});
  }

  const ControlState& state_;
  const Observations& seen_;
  PlacerMemory* memory_;
  PlacementDraft draft_;
  std::vector<uint32_t> fills_in_;  // under way, by node
  std::vector<uint32_t> fills_out_;
  NodeSet away_ = 0;      // members that do not report, or lack a link
  bool unknown_ = false;  // some shard has no leader
  bool repairs_ = false;  // some shard waits for steps 1 to 3 of an earlier look
  PlacerPlan plan_;
};

}  // namespace

PlacerPlan plan_targets(const ControlState& state, const Observations& seen, PlacerMemory* memory) {
  const uint32_t factor = wanted_factor(state);
  PlacerPlan plan;
  if (seen.groups.size() == state.groups.size()) {
    memory->see(state, seen);
    plan = Placer(state, seen, memory, factor).make();
  } else {
    plan.rests = "the nodes have not reported yet";
  }
  plan.replication_factor = factor;
  return plan;
}

bool has_arrived(const GroupTarget& target, const ObservedGroup& seen) {
  const auto& wanted = target.replicas;
  return seen.known && !seen.joint && seen.replicas.size() == wanted.size() &&
         std::all_of(wanted.begin(), wanted.end(), [&seen](const ReplicaPlacement& replica) {
           const ObservedReplica* found = seen.on(replica.node_number);
           return found && found->placement.replica_id == replica.replica_id &&
                  found->placement.role == replica.role;
         });
}

uint64_t moving_groups(const ControlState& state, const Observations& observed,
                       const PlacerPlan& plan) {
  const ShardMap map = state.shard_map();
  uint64_t count = plan.targets.size() + plan.moves_waiting;
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    if (!map.is_live(group)) continue;
    if (group >= observed.groups.size() ||
        !has_arrived(state.groups[group], observed.groups[group]))
      ++count;
  }
  return std::min<uint64_t>(count, map.shards() + 1);  // one may be on its way and get another
}

}  // namespace grey::kv
