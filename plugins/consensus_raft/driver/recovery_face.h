// The GroupRecovery interface of a replica.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_RECOVERY_FACE_H_
#define GREY_CONSENSUS_RAFT_DRIVER_RECOVERY_FACE_H_

#include "grey/glue/plugin.h"
#include "grey/group_recovery.h"

namespace grey::raft {

class GroupReplica;

class RecoveryFace final : public InterfaceOf<GroupRecovery> {
 public:
  explicit RecoveryFace(GroupReplica* replica);

  void inspect(RecoveryStatus* out) noexcept override;
  Status force(const ForceOptions* options) noexcept override;

 private:
  GroupReplica* replica_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_RECOVERY_FACE_H_
