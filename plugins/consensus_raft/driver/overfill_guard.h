// Keeps replication from filling a follower's disk completely. An engine without any space can
// neither apply deletes nor import a snapshot, so the follower falls behind instead. The deletes
// then wait behind puts that do not fit, and the leader skips both with a snapshot.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_OVERFILL_GUARD_H_
#define GREY_CONSENSUS_RAFT_DRIVER_OVERFILL_GUARD_H_

#include <cstdint>
#include <map>

#include "core/message.h"

namespace grey::raft {

class GroupReplica;

// A member of its replica.
class OverfillGuard {
 public:
  explicit OverfillGuard(GroupReplica* replica) : replica_(replica) {}

  // Sees every incoming message before the core. False: drop it, the leader sends it again.
  bool admit(const Message& message);

  // Call periodically. On a leader, offers snapshots to stalled followers.
  void watch_followers();
  // Whether the follower has a full disk and has stopped accepting entries.
  bool stalled(ReplicaId follower) const;

 private:
  struct Lagging {
    LogIndex match;
    uint64_t since_ns = 0;
    uint64_t offered_ns = 0;
  };

  void watch_commit(Term term, const Heartbeat& heartbeat);
  bool admit_entries(const AppendRequest& append);

  GroupReplica* replica_;
  // An entry of the leader of `term_`, whose commit shows that it has a quorum.
  Term term_;
  LogIndex awaited_;
  uint64_t awaited_since_ns_ = 0;
  bool needed_for_quorum_ = false;
  uint64_t credit_bytes_ = 0;
  std::map<ReplicaId, Lagging> lagging_;  // full followers only
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_OVERFILL_GUARD_H_
