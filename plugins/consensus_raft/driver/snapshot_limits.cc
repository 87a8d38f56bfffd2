#include "driver/snapshot_limits.h"

#include <algorithm>

#include "grey/consensus.h"

namespace grey::raft {

void SnapshotLimits::override_rate(uint64_t bytes_per_second) {
  const uint64_t rate = bytes_per_second != 0 ? bytes_per_second : configured_rate_;
  const std::lock_guard lock(mutex_);
  if (bytes_per_second_.exchange(rate) == rate) return;
  ++generation_;
  for (Lane& each : lanes_) each.free_at_ns = 0;
}

uint64_t SnapshotLimits::reserve(SnapshotDirection direction, uint64_t bytes, uint64_t now_ns,
                                 SnapshotReservation* reservation) {
  constexpr uint64_t kRecheckNs = 1'000'000'000;  // in case the rate changes
  const std::lock_guard lock(mutex_);
  if (reservation->generation != generation_) {
    uint64_t& free_at_ns = lane(direction).free_at_ns;
    *reservation = {generation_, std::max(free_at_ns, now_ns)};
    free_at_ns = reservation->at_ns + bytes * 1'000'000'000 / bytes_per_second_;
  }
  return std::min(reservation->at_ns, now_ns + kRecheckNs);
}

uint64_t SnapshotLimits::silence_ns() const {
  constexpr uint64_t kSilenceNs = 30'000'000'000;  // also covers the control group's small chunks
  constexpr uint64_t kLargestChunk = 8 << 20;  // one item of the state machine's may be a chunk
  const double bytes = static_cast<double>(transfers_) * kLargestChunk;
  return kSilenceNs + static_cast<uint64_t>(bytes * 1e9 / static_cast<double>(bytes_per_second_));
}

uint32_t SnapshotLimits::running(SnapshotDirection direction) {
  const std::lock_guard lock(mutex_);
  return lane(direction).shards.running + lane(direction).control.running;
}

SnapshotSlot::SnapshotSlot(SnapshotLimits* limits, SnapshotDirection direction, uint32_t group)
    : limits_(limits),
      pool_(group == kControlGroup ? &limits->lane(direction).control
                                   : &limits->lane(direction).shards) {}

bool SnapshotSlot::take() {
  if (held_) return true;
  const std::lock_guard lock(limits_->mutex_);
  auto& waiting = pool_->waiting;
  auto place = std::find(waiting.begin(), waiting.end(), this);
  if (place == waiting.end()) place = waiting.insert(waiting.end(), this);
  const auto ahead = static_cast<uint32_t>(place - waiting.begin());
  if (pool_->running + ahead >= limits_->transfers_) return false;
  waiting.erase(place);
  ++pool_->running;
  held_ = true;
  return true;
}

bool SnapshotSlot::is_contended() const {
  const std::lock_guard lock(limits_->mutex_);
  return !pool_->waiting.empty();
}

void SnapshotSlot::give_back() {
  const std::lock_guard lock(limits_->mutex_);
  if (held_) --pool_->running;
  held_ = false;
  std::erase(pool_->waiting, this);
}

}  // namespace grey::raft
