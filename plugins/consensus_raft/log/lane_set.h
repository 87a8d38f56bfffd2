// All lanes of a data directory.
#ifndef GREY_CONSENSUS_RAFT_LOG_LANE_SET_H_
#define GREY_CONSENSUS_RAFT_LOG_LANE_SET_H_

#include <memory>
#include <vector>

#include "log/lane.h"

namespace grey::raft {

struct LaneSetOptions {
  uint32_t lanes = 1;                 // for a data directory that has none yet
  uint64_t budget_bytes = 512 << 20;  // of all of them
  LaneOptions each;                   // without number, folder and budget
};

// Opens the lanes that the data directory has; makes `options.lanes` of them when it has none.
// Blocks. Damage is logged and marked in the groups; a lane that cannot be opened stands in the
// list as one that has failed. So do all of them on a node that has joined a cluster and has no
// list of lanes any more: it may have voted. On failure (of a new node's lanes, or because they
// were written by a newer version) `error` says what to do. If any lane cannot be decrypted, it
// fails with `permission_denied` and changes no lane.
Result<std::vector<std::unique_ptr<Lane>>> open_lanes(Host* host, const LaneSetOptions& options,
                                                      ErrorText* error);

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_LANE_SET_H_
