// The GroupRecovery interface of a replica.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_RECOVERY_FACE_H_
#define GREY_CONSENSUS_RAFT_DRIVER_RECOVERY_FACE_H_

#include "grey/draft/group_recovery.h"
#include "grey/glue/plugin.h"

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
