#include "cluster/member_search.h"

#include <algorithm>
#include <utility>

#include "grey/peer_directory.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint64_t kKnockNs = 1'500'000'000;  // at one place
constexpr uint64_t kPatienceNs = 2 * kKnockNs;

}  // namespace

MemberSearch::MemberSearch(Host* host, std::vector<std::string> places)
    : JobComponent(host->loop(0)), host_(host), places_(std::move(places)) {}

void MemberSearch::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
  if (places_.empty() || scope_.stopping()) return;
  if (scope_.idle()) scope_.spawn(search());
  std::erase_if(absent_, [this](const auto& each) {
    const Member* member = topology_->control->member(each.first);
    return !member || !member->belongs();
  });
  for (const Member* member : topology_->members) {
    // One that is joining is where somebody has just said that it is.
    const bool here = member->number == topology_->own_number ||
                      member->state == MemberPhase::joining || linked_.contains(member->number);
    if (!here) absent_.try_emplace(member->number, Absent{scope_.now_ns(), false, 0});
  }
  if (!absent_.empty()) changed_.notify();
}

void MemberSearch::on_peer_up(const PeerInfo* info) noexcept {
  linked_.insert(info->number);
  const auto absent = absent_.extract(info->number);
  const bool was_elsewhere = absent && absent.mapped().knocks % 2 == 1;
  const auto routes = query_interface<PeerRoutes>(host_->peers());
  if (!was_elsewhere || !routes || !routes->is_relayed(info->number)) return;
  // The guessed address is unproven. If the member has moved, its relay reports where to.
  if (const Member* member = topology_->control->member(info->number)) {
    host_->peers()->assign(member->number, member->raft_address.c_str(), member->node_id.c_str(),
                           member->instance.data());
  }
}

void MemberSearch::on_peer_down(uint32_t number, PeerDown reason) noexcept {
  linked_.erase(number);
  const Member* member = topology_->control->member(number);
  if (scope_.stopping() || !member || !member->belongs()) return;
  Absent& absent = absent_.try_emplace(number, Absent{scope_.now_ns(), false, 0}).first->second;
  const bool other = reason == PeerDown::another || reason == PeerDown::rejected;
  if (absent.knocks % 2 == 0) absent.other_there = other;
  changed_.notify();
}

Async<> MemberSearch::search() {
  host_->peers()->add_observer(scope_.loop(), this);
  while (true) {
    const uint64_t knock_ns = absent_.empty() ? kNoDeadline : scope_.now_ns() + kKnockNs;
    if (co_await scope_.wait(&changed_, knock_ns)) continue;
    if (scope_.stopping()) break;
    for (auto& [number, absent] : absent_) {
      const Member* member = topology_->control->member(number);
      if (member && scope_.now_ns() >= absent.since_ns + kPatienceNs) look_for(*member, &absent);
    }
  }
  host_->peers()->remove_observer(scope_.loop(), this);
}

// At its own address and elsewhere in turns.
void MemberSearch::look_for(const Member& member, Absent* absent) {
  const std::vector<std::string> places = places_for(member, *absent);
  if (places.empty() && absent->knocks % 2 == 0) return;
  const bool elsewhere = absent->knocks % 2 == 0;
  const std::string& place =
      elsewhere ? places[absent->knocks / 2 % places.size()] : member.raft_address;
  ++absent->knocks;
  host_->peers()->assign(member.number, place.c_str(), member.node_id.c_str(),
                         member.instance.data());
}

// First the one that stands in the list where the member stood at the founding. Where members are
// known to be is nobody else, unless addresses were exchanged.
std::vector<std::string> MemberSearch::places_for(const Member& member,
                                                  const Absent& absent) const {
  const Identity own = own_identity(host_);
  std::vector<std::string> out;
  for (size_t i = 0; i < places_.size(); ++i) {
    const std::string& place = places_[(member.number - 1 + i) % places_.size()];
    const bool taken =
        std::any_of(topology_->members.begin(), topology_->members.end(), [&](const Member* other) {
          const bool may_have_left = absent.other_there && !linked_.contains(other->number);
          return other->raft_address == place && (other == &member || !may_have_left);
        });
    if (!taken && place != own.raft_address) out.push_back(place);
  }
  return out;
}

}  // namespace grey::kv
