#include "control/control_group.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "control/levels.h"
#include "control/membership.h"
#include "layout/outages.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

// Builds that support this feature level reduce the number of voters to survive a zone's loss.
constexpr uint32_t kZoneVotersLevel = 4;

bool is_reachable(const Observations& seen, uint32_t number) {
  const auto found = seen.nodes.find(number);
  return found != seen.nodes.end() && found->second.reachable;
}

// Whether `count` of the members can vote such that a majority survives the loss of any zone. A
// member without a zone is a zone of its own.
bool can_survive_zone_loss(const std::vector<const Member*>& members, size_t count) {
  if (count < 3) return false;
  std::map<std::string, size_t> by_zone;
  size_t usable = 0;
  for (const Member* member : members) {
    if (member->zone.empty() || ++by_zone[member->zone] <= (count - 1) / 2) ++usable;
  }
  return usable >= count;
}

class ControlVoters {
 public:
  ControlVoters(const ControlState& state, const Observations& seen) : state_(state), seen_(seen) {
    for (const ReplicaPlacement& replica : state.groups[kControlGroup].replicas) {
      const Member* member = state.member(replica.node_number);
      if (!member || !member->belongs()) continue;
      const bool votes = replica.role == ReplicaRole::voter && member->state == MemberPhase::active;
      (votes ? voters_ : others_).push_back(member);
      if (replica.role == ReplicaRole::voter) ++voted_;
    }
    for (const auto& [number, member] : state.members) {
      if (member.belongs() && !state.groups[kControlGroup].on(number)) others_.push_back(&member);
    }
  }

  std::vector<Seat> seats() {
    keep_third_zone();
    drop_dead_voters();
    const uint32_t wanted = wanted_voters();
    while (voters_.size() > wanted) exchange(worst_voter(), others_.end());
    while (voters_.size() < wanted) exchange(voters_.end(), best_other());
    spread();
    std::vector<Seat> seats;
    keep_until_replaced();
    if (voters_.empty()) return seats;
    for (const Member* member : voters_) seats.push_back({member->number, ReplicaRole::voter});
    for (const Member* member : others_) seats.push_back({member->number, ReplicaRole::learner});
    return seats;
  }

 private:
  using Members = std::vector<const Member*>;
  using Place = Members::iterator;

  bool reachable(const Member* member) const { return is_reachable(seen_, member->number); }
  bool can_vote(const Member* member) const {
    return member->state == MemberPhase::active && reachable(member);
  }
  // How many voters but `without` stand in the zone of `member`.
  size_t neighbours(const Member* member, const Member* without) const {
    return std::count_if(voters_.begin(), voters_.end(), [=](const Member* voter) {
      return voter != member && voter != without && !member->zone.empty() &&
             voter->zone == member->zone;
    });
  }

  Members candidates() const {
    Members all = voters_;
    for (const Member* member : others_) {
      if (can_vote(member)) all.push_back(member);
    }
    return all;
  }

  uint32_t wanted_voters() const {
    const Members all = candidates();
    const uint32_t most = control_voters(static_cast<uint32_t>(all.size()));
    // With fewer voters than a shard has, the control group would be the first to lose its quorum.
    uint32_t least = std::max(3u, control_voters(state_.cluster.replication_factor));
    // A leader of release 0.2 would restore the votes that this one removes.
    if (std::max(state_.cluster.level, common_level(state_, seen_)) < kZoneVotersLevel) {
      least = std::max(least, control_voters(static_cast<uint32_t>(voters_.size())));
    }
    for (uint32_t count = most; count >= least; count -= 2) {
      if (can_survive_zone_loss(all, count)) return count;
    }
    return most;
  }

  // A draining voter that alone provides the third zone keeps its vote while it holds shards.
  void keep_third_zone() {
    Members all = candidates();
    if (can_survive_zone_loss(all, 3)) return;
    for (auto other = others_.begin(); other != others_.end(); ++other) {
      const Member* member = *other;
      const ReplicaPlacement* seat = state_.groups[kControlGroup].on(member->number);
      if (!seat || seat->role != ReplicaRole::voter || member->zone.empty()) continue;
      if (!reachable(member) || groups_on(state_, seen_, member->number) == 0) continue;
      all.push_back(member);
      if (can_survive_zone_loss(all, 3)) return exchange(voters_.end(), other);
      all.pop_back();
    }
  }

  // A dead member keeps its vote if too few members or zones could vote without it.
  void drop_dead_voters() {
    const size_t least = std::max(3u, control_voters(state_.cluster.replication_factor));
    for (const uint32_t number : dead_members(state_)) {
      const auto voter = std::ranges::find(voters_, number, &Member::number);
      if (voter == voters_.end()) continue;
      const Members all = candidates();
      Members rest = all;
      std::erase(rest, *voter);
      const bool keeps_zones = can_survive_zone_loss(rest, 3) || !can_survive_zone_loss(all, 3);
      if (rest.size() >= least && keeps_zones) exchange(voter, others_.end());
    }
  }

  // Whether a vote for `member` would make the quorum depend on its zone.
  bool overloads_zone(const Member* member) const {
    return can_survive_zone_loss(voters_, voters_.size()) &&
           neighbours(member, nullptr) + 1 > voters_.size() / 2;
  }

  Place worst_voter() {  // of equals the last, as the first ones lead
    const auto worst =
        std::max_element(voters_.rbegin(), voters_.rend(), [this](const auto* a, const auto* b) {
          return std::make_tuple(!reachable(a), neighbours(a, nullptr)) <
                 std::make_tuple(!reachable(b), neighbours(b, nullptr));
        });
    return std::prev(worst.base());
  }
  Place best_other() {
    return std::min_element(others_.begin(), others_.end(), [this](const auto* a, const auto* b) {
      return std::make_tuple(!can_vote(a), neighbours(a, nullptr), a->number) <
             std::make_tuple(!can_vote(b), neighbours(b, nullptr), b->number);
    });
  }

  // The voter loses its vote, the other one gets it; either may be the end.
  void exchange(Place voter, Place other) {
    const Member* leaves = voter == voters_.end() ? nullptr : *voter;
    const Member* comes = other == others_.end() ? nullptr : *other;
    if (leaves) voters_.erase(voter);
    if (comes) others_.erase(other);
    if (leaves) others_.push_back(leaves);
    if (comes) voters_.push_back(comes);
  }

  // Who leaves votes on while nobody else can and it holds shards, or two votes would be left of
  // three members: the others would bear less.
  void keep_until_replaced() {
    const bool no_successor = voters_.empty();
    const bool misses_third =
        voters_.size() == 2 && std::any_of(others_.begin(), others_.end(), [](const auto* member) {
          return member->state == MemberPhase::active;
        });
    for (const ReplicaPlacement& replica : state_.groups[kControlGroup].replicas) {
      const auto leaving = std::find_if(others_.begin(), others_.end(), [&](const Member* member) {
        return member->number == replica.node_number && member->state == MemberPhase::draining;
      });
      if (replica.role != ReplicaRole::voter || leaving == others_.end()) continue;
      const bool needed =
          no_successor || misses_third || groups_on(state_, seen_, replica.node_number) != 0;
      if (voters_.size() >= voted_ || !needed || overloads_zone(*leaving)) continue;
      exchange(voters_.end(), leaving);
    }
  }

  void spread() {
    for (size_t i = voters_.size(); i-- > 0;) {  // the first ones lead
      const Member* voter = voters_[i];
      const size_t shared = neighbours(voter, nullptr);
      const auto better = std::find_if(others_.begin(), others_.end(), [&](const Member* other) {
        return can_vote(other) && neighbours(other, voter) < shared;
      });
      if (better != others_.end()) std::swap(voters_[i], *better);
    }
  }

  const ControlState& state_;
  const Observations& seen_;
  size_t voted_ = 0;  // members that vote and belong
  Members voters_;
  Members others_;
};

}  // namespace

uint32_t control_voters(uint32_t members) {
  const uint32_t most = std::min(members, kMaxControlVoters);
  return most <= 2 ? most : most - (most + 1) % 2;
}

std::vector<Seat> control_group_seats(const ControlState& state, const Observations& seen) {
  return ControlVoters(state, seen).seats();
}

std::vector<std::string> awaited_voters(const ControlState& state, const Observations& seen,
                                        uint32_t leaving) {
  std::vector<std::string> names;
  const std::vector<Seat> seats = control_group_seats(state, seen);
  const bool votes = std::any_of(seats.begin(), seats.end(), [leaving](const Seat& seat) {
    return seat.node == leaving && seat.role == ReplicaRole::voter;
  });
  if (!votes || groups_on(state, seen, leaving) != 0) return names;
  for (const auto& [number, member] : state.members) {
    const bool away = member.state == MemberPhase::active && !is_reachable(seen, number);
    if (away) names.push_back(member.node_id);
  }
  return names;
}

}  // namespace grey::kv
