#include "driver/replay_position.h"

#include <algorithm>
#include <utility>

namespace grey::raft {
namespace {

// Entries are applied one by one and then compacted, whereas a snapshot is imported as it is.
constexpr uint64_t kReplayCostFactor = 2;
constexpr uint64_t kMeasureStateNs = 3'000'000'000;

}  // namespace

ReplayPosition::ReplayPosition(const Raft* core, LogHandle* log, StateMachine* machine)
    : core_(core),
      log_(log),
      size_(static_cast<StateSize*>(machine->extension(StateSize::kInterfaceId))),
      position_(core->log().boundary().index) {}

void ReplayPosition::update(uint64_t now_ns) {
  if (!size_ || core_->role() != Role::leader) return;
  const LogIndex boundary = core_->log().boundary().index;
  // A predecessor that had restarted may have announced less than the member has.
  if (std::exchange(led_, core_->term()) != core_->term())
    inherited_ = std::max(position_, boundary);
  // The costs matter only for a member that lags by more than the time between two updates.
  if (slowest_from(boundary) < std::exchange(previous_commit_, core_->commit_index())) {
    if (now_ns >= measure_at_ns_) {
      measure_at_ns_ = now_ns + kMeasureStateNs;
      state_bytes_ = size_->state_bytes();
    }
    floor_ = log_->start_of_newest(state_bytes_ / kReplayCostFactor);
  }
  position_ = slowest_from(std::max(boundary, floor_));
}

// Includes this replica, which may be the next to be absent.
LogIndex ReplayPosition::slowest_from(LogIndex floor) const {
  LogIndex slowest = std::min(core_->commit_index(), core_->log().stable());
  for (const Progress& peer : core_->peers()) {
    // The match index is 0 until the peer has accepted an append from this leader.
    const LogIndex position =
        peer.match() != LogIndex(0) ? peer.match() : std::min(inherited_, peer.next() - 1);
    if (position >= floor) slowest = std::min(slowest, position);
  }
  return slowest;
}

void ReplayPosition::announce(Message* message) const {
  auto* heartbeat = std::get_if<Heartbeat>(&message->body);
  if (!heartbeat || !size_) return;
  // All members of a quiescent group have everything, and no later heartbeat would say so.
  heartbeat->replay_after = heartbeat->quiesce ? core_->commit_index() : position_;
}

void ReplayPosition::learn(const Message& message) {
  const auto* heartbeat = std::get_if<Heartbeat>(&message.body);
  if (!heartbeat || message.term < core_->term()) return;
  position_ = heartbeat->replay_after.value_or(heartbeat->commit.index);
}

LogIndex ReplayPosition::replay_after() const {
  return size_ ? position_ : LogIndex(UINT64_MAX);
}

}  // namespace grey::raft
