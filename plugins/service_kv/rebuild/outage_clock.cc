#include "rebuild/outage_clock.h"

#include <algorithm>
#include <utility>

#include "control/quorum_check.h"
#include "layout/outages.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint64_t kOutageNsPerMs = 1'000'000;

bool has_control_quorum(const ControlState& state, const Observations& seen) {
  if (seen.groups.empty() || !seen.groups[kControlGroup].known) return false;
  return std::ranges::count(check_quorums(state, seen).lost, kControlGroup) == 0;
}

}  // namespace

uint64_t outage_round_ns(const ControlState& state) {
  constexpr uint64_t kLongestRoundMs = 10'000;
  if (rebuild_after_ms(state) == 0) return UINT64_MAX;
  return std::min(outage_checkpoint_ms(state), kLongestRoundMs) * kOutageNsPerMs;
}

void OutageClock::see(const ControlState& state, const Observations& seen) {
  if (rebuild_after_ms(state) == 0) {
    *this = OutageClock();
    return;
  }
  const bool has_quorum = has_control_quorum(state, seen);
  // A longer gap means that this process was paused, and may have missed a return.
  const uint64_t longest_step_ns = 2 * outage_round_ns(state);
  const uint64_t step_ns =
      has_quorum && previous_ns_ ? std::min(seen.at_ns - *previous_ns_, longest_step_ns) : 0;
  previous_ns_ = has_quorum ? std::optional(seen.at_ns) : std::nullopt;

  Outages stored = outages_of(state);
  std::map<uint32_t, uint64_t> downtimes_ns;
  std::set<uint32_t> unheard;
  for (const auto& [number, member] : state.members) {
    if (member.state != MemberPhase::active) continue;
    uint64_t& downtime_ns = downtimes_ns[number];
    if (seen.nodes.contains(number)) continue;
    const auto known = downtime_ns_.find(number);
    downtime_ns =
        known != downtime_ns_.end() ? known->second : stored[number].counted_ms * kOutageNsPerMs;
    // A member with a link but no report is starting or overloaded. Its countdown only pauses, so
    // that a node which fails at every start is still rebuilt.
    if (seen.heard.contains(number)) continue;
    unheard.insert(number);
    if (unheard_.contains(number)) downtime_ns += step_ns;
  }
  downtime_ns_ = std::move(downtimes_ns);
  unheard_ = std::move(unheard);
}

uint64_t OutageClock::downtime_ms(uint32_t member) const {
  const auto found = downtime_ns_.find(member);
  return found == downtime_ns_.end() ? 0 : found->second / kOutageNsPerMs;
}

}  // namespace grey::kv
