// Replicas of one loop whose logs go for good, see Consensus::drop_group.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_LOG_DROPS_H_
#define GREY_CONSENSUS_RAFT_DRIVER_LOG_DROPS_H_

#include <map>

#include "driver/known_replicas.h"
#include "sharing/loop_logs.h"

namespace grey::raft {

// Everything on the loop. Every completion is called once, later.
class LogDrops {
 public:
  LogDrops(Loop* loop, KnownReplicas* known) : loop_(loop), known_(known) {}

  // The group is not open.
  void drop(LoopLogs* logs, uint32_t group, uint64_t replica_id, Completion* done);
  // Ends those that wait for a lane that has failed since.
  void look_at_lanes();
  // The lanes are closed: whether what is left was written is not known.
  void close();

 private:
  struct Waiting {
    const Lane* lane;
    Completion* done;
  };
  void refuse(Completion* done, Status status);

  Loop* loop_;
  KnownReplicas* known_;
  std::map<uint64_t, Waiting> waiting_;  // by the order in which they came
  uint64_t last_ = 0;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_LOG_DROPS_H_
