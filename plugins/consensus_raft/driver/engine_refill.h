// Decides when a replica whose storage engine is behind its compacted log may discard that log.
//
// The engine's disk may only be unmounted. As long as the old log exists, a restart with that disk
// makes the replica a voter again. Once it is discarded, only a leader can do that, and a leader
// that needs this replica for its majority is about to step down. The replica therefore accepts no
// entries and no snapshot until such a leader must be gone.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_ENGINE_REFILL_H_
#define GREY_CONSENSUS_RAFT_DRIVER_ENGINE_REFILL_H_

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "core/message.h"
#include "core/restored_state.h"

namespace grey::raft {

class EngineRefill {
 public:
  // `new_log` is from Restoration, and is empty if the engine is not behind.
  EngineRefill(std::optional<SnapshotMeta> new_log, uint64_t now_ns, uint64_t election_timeout_ns)
      : new_log_(std::move(new_log)),
        was_needed_(new_log_.has_value()),
        not_before_ns_(now_ns + kElectionTimeouts * election_timeout_ns) {}

  // Whether the replica started with an engine that was behind.
  bool was_needed() const { return was_needed_; }
  bool has_old_log() const { return new_log_.has_value(); }
  // Where the log must restart before anything is appended. Requires has_old_log().
  const SnapshotMeta& new_log() const { return *new_log_; }
  void old_log_discarded() { new_log_.reset(); }

  // Whether to drop the message. The leader sends it again.
  bool defers(const Message& message, uint64_t now_ns) const {
    if (!has_old_log() || now_ns >= not_before_ns_) return false;
    const auto* append = std::get_if<AppendRequest>(&message.body);
    return append ? !append->entries.empty() : std::holds_alternative<SnapshotOffer>(message.body);
  }

 private:
  // A leader steps down at its first heartbeat after one timeout without a majority.
  static constexpr uint64_t kElectionTimeouts = 2;

  std::optional<SnapshotMeta> new_log_;
  const bool was_needed_;
  const uint64_t not_before_ns_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_ENGINE_REFILL_H_
