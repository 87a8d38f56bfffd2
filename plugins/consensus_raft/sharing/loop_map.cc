#include "sharing/loop_map.h"

#include <algorithm>
#include <numeric>

namespace grey::raft {
namespace {

// From this many loops, writing a lane costs about as much as a loop's share of the groups.
constexpr uint32_t kMinLoopsForWriters = 8;

}  // namespace

// If loops and founders have a common factor, each round over the loops starts one loop later.
// Without space for all rounds, giving up a loop costs less than the collision.
LoopMap::LoopMap(uint32_t loops, uint32_t lanes, uint32_t founders)
    : lanes_(lanes),
      writers_(loops < kMinLoopsForWriters ? 0 : default_lanes(loops)),
      first_writer_(loops - writers_) {
  founders = std::max(founders, 1U);
  loops = std::clamp(first_writer_, 1U, kMaxSlots);
  while (loops * std::gcd(loops, founders) > kMaxSlots) --loops;
  const uint32_t period = loops * std::gcd(loops, founders);
  const uint32_t one_lane_each = std::lcm(period, lanes);
  loop_by_slot_.resize(one_lane_each <= kMaxSlots ? one_lane_each : period);
  for (uint32_t slot = 0; slot < slots(); ++slot) {
    loop_by_slot_[slot] = (slot + slot % period / loops) % loops;
  }
}

uint32_t LoopMap::loop_of_lane(uint32_t lane) const {
  if (lane < writers_) return first_writer_ + lane;
  // Counts from the last slot, because loop 0 also runs the control group and gossip.
  return loop_of_group((slots() - 1) * lanes_ + lane);
}

bool LoopMap::slot_uses_lane(uint32_t slot, uint32_t lane) const {
  const uint32_t common = std::gcd(slots(), lanes_);
  return slot % common == lane % common;
}

uint64_t LoopMap::loops_of_peer_slot(uint32_t slot, uint32_t peer_slots) const {
  const uint32_t common = std::gcd(slots(), peer_slots);
  uint64_t loops = 0;
  for (uint32_t own = slot % common; own < slots(); own += common) {
    loops |= uint64_t{1} << loop_by_slot_[own];
  }
  return loops;
}

}  // namespace grey::raft
