// The GroupLog interface of a replica.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_LOG_FACE_H_
#define GREY_CONSENSUS_RAFT_DRIVER_LOG_FACE_H_

#include "grey/glue/plugin.h"
#include "grey/group_log.h"

namespace grey::raft {

class GroupReplica;

class LogFace final : public InterfaceOf<GroupLog> {
 public:
  explicit LogFace(GroupReplica* replica);

  void read_after(uint64_t index, uint64_t term, LogEntriesDone* done) noexcept override;
  uint64_t last_timestamp_ms() noexcept override;

 private:
  void read(uint64_t index, uint64_t term, LogEntriesDone* done);

  GroupReplica* replica_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_LOG_FACE_H_
