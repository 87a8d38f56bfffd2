#include "backup/stale_survey.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "layout/placement.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

// Long enough for a node that has just restarted to dial its peers.
constexpr uint64_t kSurveyConnectNs = 2'000'000'000;
// Releases without stale backups never respond.
constexpr uint64_t kSurveySilenceNs = 10'000'000'000;

// Never empty, because an empty source marks a missing shard.
std::string source_name(const Topology& topology, uint32_t node) {
  const std::string id = topology.node_id(node);
  return id.empty() ? "member #" + std::to_string(node) : id;
}

}  // namespace

StaleSurvey::StaleSurvey(std::shared_ptr<const Topology> topology, uint64_t now_ns)
    : topology_(std::move(topology)) {
  peers_[topology_->own_number].heard_ns = now_ns;
  for (const Member* member : topology_->members) peers_[member->number].heard_ns = now_ns;
}

std::vector<uint32_t> StaleSurvey::pending(uint64_t now_ns) const {
  std::vector<uint32_t> nodes;
  for (const auto& [node, peer] : peers_) {
    const bool in_time =
        now_ns < peer.heard_ns + (peer.connected ? kSurveySilenceNs : kSurveyConnectNs);
    if (!peer.complete && (in_time || node == topology_->own_number)) nodes.push_back(node);
  }
  return nodes;
}

void StaleSurvey::offered(uint32_t node, const StaleOffer& offer, uint64_t now_ns) {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.heard_ns = now_ns;
  if (!offer.complete) return;
  peer.complete = true;
  for (const StaleCopy& copy : offer.copies) peer.copies[copy.group] = copy;
}

StalePlan StaleSurvey::plan() const {
  StalePlan plan;
  for (const auto& [node, peer] : peers_) {
    if (!peer.complete) plan.staleness.unreachable.emplace_back(source_name(*topology_, node));
    if (std::ranges::any_of(peer.copies, [](const auto& one) { return !one.second.readable; })) {
      plan.staleness.unreadable.push_back(source_name(*topology_, node));
    }
  }
  add_pieces(candidates(), &plan);
  std::vector<uint32_t> numbers;
  bool is_renumbered = false;
  const std::string silent = obstacle();
  for (const StalePiece& piece : plan.pieces) {
    const uint32_t shard = shard_of_group(piece.group);
    is_renumbered = is_renumbered || shard != numbers.size();
    numbers.push_back(shard);
    // A shard is left out only if no running node may have a readable copy.
    if (piece.nodes.empty() && !silent.empty() && plan.error.empty()) {
      plan.error = "found no copy of shard " + std::to_string(shard) + ": " + silent;
    }
  }
  if (is_renumbered) plan.staleness.numbers = std::move(numbers);
  if (plan.error.empty() && plan.highest_revision == 0) {
    const std::vector<std::string>& unreadable = plan.staleness.unreadable;
    plan.error = unreadable.empty()
                     ? "no reachable node has a replica of any shard; start a node that has data"
                     : "no shard has a readable replica; stop " + unreadable.front() +
                           " and run greyctl repair there";
  }
  return plan;
}

// The newest log by Raft's election rule has every committed entry that any of the others has.
// Among equal logs, a replica that differs from a majority comes last.
std::map<uint32_t, StaleSurvey::Candidate> StaleSurvey::candidates() const {
  const ShardMap& map = topology_->map;
  std::map<uint32_t, Candidate> found;
  for (const auto& [node, peer] : peers_) {
    for (const auto& [group, copy] : peer.copies) {
      if (!copy.readable) continue;
      const StaleLineage lineage = copy.lineage.value_or(
          StaleLineage{map.slots(group), true, 0, revision_at(copy.term, copy.index)});
      const std::tuple position(copy.term, copy.index, !copy.outvoted);
      Candidate& best = found[group];
      const bool committed = best.lineage.committed || lineage.committed || map.is_live(group) ||
                             map.children_of(group) != 0;
      if (best.nodes.empty() || position > best.position) {
        best = {group,
                position,
                lineage,
                {node},
                {source_name(*topology_, node), copy.timestamp_ms, copy.unconfirmed}};
      } else if (position == best.position) {
        best.nodes.push_back(node);
        best.source.unconfirmed_entries =
            std::min(best.source.unconfirmed_entries, copy.unconfirmed);
      }
      best.lineage.committed = committed;
    }
  }
  return found;
}

// A child may have served although no reachable node knows of the commit. It may also have been
// abandoned, but then it is at least as new as a parent that has not gone past the seal.
bool StaleSurvey::Candidate::supersedes(const Candidate& earlier) const {
  const StaleLineage& other = earlier.lineage;
  return lineage.committed ||
         lineage.inherited >= (other.committed ? other.revision : other.inherited);
}

void StaleSurvey::add_pieces(const std::map<uint32_t, Candidate>& candidates,
                             StalePlan* plan) const {
  std::vector<const Candidate*> owners(kSlots);
  for (const auto& [group, candidate] : candidates) {  // ancestors have lower numbers
    const SlotRange slots = candidate.lineage.slots;
    for (uint32_t slot = slots.begin; slot < slots.end; ++slot) {
      if (!owners[slot] || candidate.supersedes(*owners[slot])) owners[slot] = &candidate;
    }
    plan->highest_revision = std::max(plan->highest_revision, candidate.lineage.revision);
  }
  const auto group_at = [&](uint32_t slot) {
    return owners[slot] ? owners[slot]->group : topology_->map.group_of_slot(slot);
  };
  for (uint32_t begin = 0, end = 0; begin < kSlots; begin = end) {
    const Candidate* owner = owners[begin];
    while (end < kSlots && owners[end] == owner && group_at(end) == group_at(begin)) ++end;
    const SlotRange slots{begin, end};
    plan->pieces.push_back({group_at(begin), slots, !owner || owner->lineage.slots == slots,
                            owner ? owner->nodes : std::vector<uint32_t>{}});
    plan->staleness.shards.push_back(owner ? owner->source : backup::ShardSource{});
  }
}

std::string StaleSurvey::obstacle() const {
  for (const auto& [node, peer] : peers_) {
    if (!peer.connected || peer.complete) continue;
    return source_name(*topology_, node) + " is connected but does not respond; upgrade or stop it";
  }
  return "";
}

bool StalePlan::has_heirs_of(uint32_t group, const ShardMap& map) const {
  const SlotRange slots = map.slots(group);
  return slots.size() != 0 && std::ranges::all_of(pieces, [&](const StalePiece& piece) {
           const bool overlaps = piece.slots.begin < slots.end && slots.begin < piece.slots.end;
           return !overlaps || (piece.group > group && !piece.nodes.empty());
         });
}

}  // namespace grey::kv
