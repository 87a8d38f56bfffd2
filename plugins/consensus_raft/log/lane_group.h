// One group in its lane.
#ifndef GREY_CONSENSUS_RAFT_LOG_LANE_GROUP_H_
#define GREY_CONSENSUS_RAFT_LOG_LANE_GROUP_H_

#include <optional>
#include <string>

#include "core/restored_state.h"
#include "log/entry_runs.h"
#include "log/lane_client.h"
#include "log/record.h"

namespace grey::raft {

struct LaneGroup {
  uint32_t number = 0;
  GroupState state;             // as last handed to the lane
  LogIndex last;                // of the log, as last handed to the lane
  EntryRuns runs;               // of what was written
  uint32_t pending_runs = 0;    // that are on their way; carried ones do not count
  uint64_t changes = 0;         // raised whenever entries go
  bool commit_unsaved = false;  // the commit index of `state` is ahead of the log
  LaneClient* client = nullptr;
  bool carrying = false;  // its entries are being read and written again
  EntryRuns carried;      // those that are; they take the place of `runs` at the end
  uint64_t carried_in = 0;  // the segment generation of the last attempt to carry its replay
  // From recovery, until the group is opened.
  std::optional<RestoredState> restored;
  std::string problem;  // what was wrong with its log, which counts as damaged since; or ""
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_LANE_GROUP_H_
