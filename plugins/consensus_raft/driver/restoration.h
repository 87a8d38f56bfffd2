// What a replica starts with: its log and its engine brought together.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_RESTORATION_H_
#define GREY_CONSENSUS_RAFT_DRIVER_RESTORATION_H_

#include <optional>

#include "core/restored_state.h"
#include "grey/consensus.h"
#include "sharing/log_handle.h"

namespace grey::raft {

// What a replica without a log knows. Without replicas it waits to be added. Nothing when they
// contradict each other.
std::optional<GroupState> first_state(const GroupOptions& options);

// Takes `group->restored()`. Where log and engine do not fit together it follows the one that
// knows:
//
// - an install that a crash cut short is finished: the engine's label says what stands there;
// - an engine behind the log's beginning lacks what it had, or its disk is not there: the replica
//   has to be filled, but the log stays where it is until that begins;
// - an engine ahead of the log shows that the log has lost entries, and with them perhaps a
//   configuration: the log stays as it is, and a leader brings it forward.
//
// In the last two cases the replica is damaged. What is written anew is on its way to the lane.
struct Restoration {
  RestoredState state;
  // `state` is not that of the lane: before anything is appended, the lane's log has to begin anew
  // behind this.
  std::optional<SnapshotMeta> new_log;
};
Restoration restore_replica(Host* host, LogHandle* group, StateMachine* machine);

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_RESTORATION_H_
