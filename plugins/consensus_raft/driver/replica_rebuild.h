// Replaces a replica's corrupt state with a snapshot while its log stays in service. The Raft core
// is not involved: to the core this replica only applies slowly.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_REPLICA_REBUILD_H_
#define GREY_CONSENSUS_RAFT_DRIVER_REPLICA_REBUILD_H_

#include "core/raft.h"
#include "driver/rebuild_tracker.h"
#include "grey/group_rebuild.h"

namespace grey::raft {

class GroupReplica;

// A member of its replica, whose reference count it shares.
class ReplicaRebuild final : public GroupRebuild {
 public:
  explicit ReplicaRebuild(GroupReplica* replica) : replica_(replica) {}

  Object* query(const char* interface_id) noexcept override;
  void retain() noexcept override;
  void release() noexcept override;
  void mark_corrupt() noexcept override;
  void mark_intact() noexcept override;
  RebuildState state() noexcept override;

  bool corrupt() const { return tracker_.corrupt(); }
  // Of this replica or a peer.
  bool is_corrupt(ReplicaId id) const;
  // See RebuildTracker::peer_recently_corrupt.
  bool recently_corrupt(ReplicaId peer) const;

  // In every step of the replica.
  void step();
  void on_announcement(ReplicaId from, bool peer_corrupt);
  // After the core has seen the offer.
  void on_offer(const WantedSnapshot& offer);
  void transfer_failed(uint64_t now_ns) { tracker_.transfer_failed(now_ns); }
  // Whether a snapshot at `index` may replace the state and leave the log as it is.
  bool can_replace_state(LogIndex index) const;

  // An entry could not be applied to the corrupt state.
  void suspend_apply();
  // The state is intact and holds everything up to `index`.
  void resume_after(LogIndex index);

 private:
  const Progress* intact_successor() const;

  GroupReplica* replica_;
  RebuildTracker tracker_;
  bool apply_suspended_ = false;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_REPLICA_REBUILD_H_
