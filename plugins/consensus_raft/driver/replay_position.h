// Decides from where a group keeps its log for members that are absent or behind.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_REPLAY_POSITION_H_
#define GREY_CONSENSUS_RAFT_DRIVER_REPLAY_POSITION_H_

#include "core/raft.h"
#include "grey/state_machine.h"
#include "grey/state_size.h"
#include "sharing/log_handle.h"

namespace grey::raft {

// The position is that of the slowest member for which replay is still cheaper than a snapshot.
// The leader computes it and sends it with its heartbeats, so that any successor has the entries
// and knows where a silent member stopped. A restarted replica assumes the start of its log.
class ReplayPosition {
 public:
  // Keeps nothing if `machine` has no StateSize.
  ReplayPosition(const Raft* core, LogHandle* log, StateMachine* machine);

  // Call periodically.
  void update(uint64_t now_ns);
  // For an outgoing message.
  void announce(Message* message) const;
  // Before the core gets the message.
  void learn(const Message& message);
  // See LaneClient::replay_after().
  LogIndex replay_after() const;

 private:
  LogIndex slowest_from(LogIndex floor) const;

  const Raft* core_;
  LogHandle* log_;
  StateSize* size_;
  LogIndex position_;
  LogIndex inherited_;  // position_ when the leadership of `led_` began
  Term led_;
  LogIndex previous_commit_;  // at the last update()
  LogIndex floor_;            // replay from an earlier position costs too much
  uint64_t state_bytes_ = 0;
  uint64_t measure_at_ns_ = 0;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_REPLAY_POSITION_H_
