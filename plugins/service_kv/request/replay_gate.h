// Decides when a replica that was just opened may serve stale reads.
//
// A storage engine loses its unflushed writes in a crash and gets them back from the log, and a new
// replica starts empty. Until it has caught up, either would report old keys as missing.
#ifndef GREY_SERVICE_KV_REPLAY_GATE_H_
#define GREY_SERVICE_KV_REPLAY_GATE_H_

#include <cstdint>

#include "grey/consensus.h"

namespace grey::kv {

class ReplayGate {
 public:
  ReplayGate() = default;  // always open
  // `opened` is the replica's first status. The stored commit index is only a lower bound, so any
  // entry of the log may have been served before. A leader has until `patience_ends_ns` to say.
  ReplayGate(const GroupStatus& opened, uint64_t patience_ends_ns)
      : replay_until_(opened.role == GroupRole::learner ? kJoining : opened.last_index),
        patience_ends_ns_(patience_ends_ns) {}

  // Whether the replica has everything that it may have served before it was opened.
  bool caught_up(const GroupStatus& status) const {
    return status.current_at_ns != 0 || status.applied_index >= replay_until_;
  }

  // Also true for a replica that has applied all it can without a quorum. That one serves the keys
  // it has, but cannot tell that a key is missing.
  bool may_serve(const GroupStatus& status, uint64_t now_ns) const {
    if (caught_up(status)) return true;
    if (replay_until_ == kJoining && status.role == GroupRole::learner) return false;
    return now_ns >= patience_ends_ns_ && status.applied_index >= status.commit_index;
  }

 private:
  static constexpr uint64_t kJoining = UINT64_MAX;

  uint64_t replay_until_ = 0;
  uint64_t patience_ends_ns_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REPLAY_GATE_H_
