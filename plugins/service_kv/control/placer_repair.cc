// Steps 1 to 3 of the placer: what has to move for the sake of safety.
#include <algorithm>
#include <bit>
#include <tuple>

#include "control/placer_steps.h"

namespace grey::kv {
namespace {

// Those with the fewest live voters first.
std::vector<DraftShard*> by_urgency(PlacementDraft* draft) {
  std::vector<DraftShard*> shards;
  for (DraftShard& shard : draft->shards) {
    if (!shard.fixed) shards.push_back(&shard);
  }
  std::stable_sort(shards.begin(), shards.end(), [](const DraftShard* a, const DraftShard* b) {
    return std::popcount(a->live) < std::popcount(b->live);
  });
  return shards;
}

// Leaderships leave a draining node at once, since that moves no data.
void lead_elsewhere(PlacementDraft* draft, DraftShard* shard) {
  const auto& nodes = draft->nodes;
  if (!nodes[shard->nodes.front()].leaves()) return;
  const auto cost = [&](uint32_t node) {
    return std::make_tuple(nodes[node].leaves(), !(shard->live & only(node)), nodes[node].leads);
  };
  const uint32_t best =
      *std::min_element(shard->nodes.begin(), shard->nodes.end(),
                        [&cost](uint32_t a, uint32_t b) { return cost(a) < cost(b); });
  if (nodes[best].leaves()) return;
  shard->reason = nodes[shard->nodes.front()].member->node_id + " is leaving; moving leadership";
  draft->lead(shard, best);
}

// The member that is to take a draining node's place and does not know the cluster yet; else null.
const Member* awaited_successor(const PlacementDraft& draft, uint32_t node) {
  for (const DraftNode& other : draft.nodes) {
    if (other.member->state == MemberPhase::joining &&
        other.member->replaces == draft.number(node)) {
      return other.member;
    }
  }
  return nullptr;
}

// Rather where it got stuck of late than nowhere.
uint32_t home_for(const PlacementDraft& draft, const DraftShard& shard, uint32_t from) {
  const uint32_t best = draft.best_for(shard, from);
  return best != kNoNode ? best : draft.best_for(shard, from, true);
}

void move_away(PlacementDraft* draft, DraftShard* shard, uint32_t node,
               std::vector<Blocker>* blockers) {
  const DraftNode& giver = draft->nodes[node];
  const Member* successor = awaited_successor(*draft, node);
  const uint32_t to = successor ? kNoNode : home_for(*draft, *shard, node);
  if (to != kNoNode) return draft->move(shard, node, to, MoveReason::leaving);
  blockers->push_back({shard->group, draft->number(node),
                       successor
                           ? "waiting for " + successor->node_id + " to join"
                           : "no other node can take the replica of " + giver.member->node_id,
                       successor ? BlockerKind::unclear : BlockerKind::obstacle});
}

bool has_dead_voter(const PlacementDraft& draft, const DraftShard& shard) {
  for (uint32_t node = 0; node < draft.nodes.size(); ++node) {
    if ((shard.voters & only(node)) && draft.nodes[node].is_dead) return true;
  }
  return false;
}

// "" if `to`, the best node, may take the replica of `from` in a shard that has a dead voter.
// Unlike a drain, a rebuild was not requested, so it must not put more replicas into one zone.
std::string why_not_rebuild(const PlacementDraft& draft, const DraftShard& shard, uint32_t from,
                            uint32_t to) {
  const auto voters = static_cast<uint32_t>(std::popcount(shard.voters));
  if (static_cast<uint32_t>(std::popcount(shard.live)) < std::min(draft.write_quorum(), voters)) {
    return "fewer replicas respond than write_quorum requires: lower it with greyctl cluster set";
  }
  const uint32_t most_crowding = draft.crowding(shard);
  if (to != kNoNode && draft.crowding(shard, from, to) <= most_crowding) return "";
  bool has_spare = false;
  for (uint32_t node = 0; node < draft.nodes.size(); ++node) {
    if (!draft.nodes[node].is_up || (shard.holds & only(node))) continue;
    has_spare = true;
    if (draft.crowding(shard, from, node) <= most_crowding) {
      return "no suitable node has enough free disk space: free some, or add a node";
    }
  }
  if (!has_spare) return "no other running node can take a replica: add a node";
  const Member& member = *draft.nodes[from].member;
  return "another replica would have to share a zone: add a node in " +
         (member.zone.empty() ? "a new zone" : "zone " + member.zone);
}

void rebuild_elsewhere(PlacementDraft* draft, DraftShard* shard, uint32_t node,
                       std::vector<Blocker>* blockers) {
  const uint32_t to = home_for(*draft, *shard, node);
  std::string why = why_not_rebuild(*draft, *shard, node, to);
  if (why.empty()) return draft->move(shard, node, to, MoveReason::dead);
  blockers->push_back({shard->group, draft->number(node), std::move(why), BlockerKind::obstacle});
}

// Too many: the factor was lowered.
void drop_one(PlacementDraft* draft, DraftShard* shard) {
  const auto cost = [&](uint32_t node) {
    const DraftNode& holder = draft->nodes[node];
    return std::make_tuple(!holder.leaves(), (shard->live & only(node)) != 0,
                           draft->crowding(*shard, node), -static_cast<int64_t>(holder.replicas));
  };
  const uint32_t worst =
      *std::min_element(shard->nodes.begin(), shard->nodes.end(),
                        [&cost](uint32_t a, uint32_t b) { return cost(a) < cost(b); });
  shard->reason = "too many replicas";
  draft->drop(shard, worst);
}

// An active member that would spread the shard over more zones, or null.
const Member* member_in_better_zone(const PlacementDraft& draft, const DraftShard& shard) {
  const uint32_t crowding = draft.crowding(shard);
  for (uint32_t to = 0; to < draft.nodes.size(); ++to) {
    const Member* member = draft.nodes[to].member;
    if (member->state != MemberPhase::active || (shard.holds & only(to)) != 0) continue;
    const auto helps = [&](uint32_t from) { return draft.crowding(shard, from, to) < crowding; };
    if (std::ranges::any_of(shard.nodes, helps)) return member;
  }
  return nullptr;
}

}  // namespace

void empty_leaving_nodes(PlacementDraft* draft, std::vector<Blocker>* blockers) {
  for (DraftShard* shard : by_urgency(draft)) {
    lead_elsewhere(draft, shard);
    for (const uint32_t node : std::vector(shard->nodes)) {
      const bool stuck = !(shard->voters & only(node)) &&
                         draft->memory().stalled_now(shard->group, draft->number(node));
      const DraftNode& holder = draft->nodes[node];
      if (!stuck && !holder.is_dead && !holder.leaves()) continue;
      if (!holder.leaves() && has_dead_voter(*draft, *shard)) {
        rebuild_elsewhere(draft, shard, node, blockers);
      } else {
        move_away(draft, shard, node, blockers);
      }
    }
  }
}

void reach_factor(PlacementDraft* draft, std::vector<Blocker>* blockers) {
  for (DraftShard* shard : by_urgency(draft)) {
    while (shard->nodes.size() > draft->factor()) drop_one(draft, shard);
    while (shard->nodes.size() < draft->factor()) {
      const uint32_t to = home_for(*draft, *shard, kNoNode);
      if (to == kNoNode) {
        blockers->push_back({shard->group, 0,
                             "has " + std::to_string(shard->nodes.size()) + " of " +
                                 std::to_string(draft->factor()) +
                                 " replicas, and no other node can take one",
                             BlockerKind::obstacle});
        break;
      }
      draft->move(shard, kNoNode, to, MoveReason::too_few);
    }
  }
}

void spread_over_zones(PlacementDraft* draft, std::vector<Blocker>* blockers) {
  for (DraftShard& shard : draft->shards) {
    if (!shard.arrived || shard.moves || shard.splits) continue;
    uint32_t crowding = draft->crowding(shard);
    uint32_t from = kNoNode;
    uint32_t to = kNoNode;
    if (crowding == 0) continue;
    for (const uint32_t node : shard.nodes) {
      const uint32_t other = draft->best_for(shard, node);
      if (other == kNoNode || draft->crowding(shard, node, other) >= crowding) continue;
      crowding = draft->crowding(shard, node, other);
      from = node;
      to = other;
    }
    if (to != kNoNode) {
      draft->move(&shard, from, to, MoveReason::zones);
    } else if (const Member* member = member_in_better_zone(*draft, shard)) {
      blockers->push_back({shard.group, member->number,
                           "replicas share a zone, and " + member->node_id + " cannot take one now",
                           BlockerKind::unclear});
    }
  }
}

}  // namespace grey::kv
