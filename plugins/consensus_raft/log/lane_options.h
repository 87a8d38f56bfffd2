// How a log lane is made and what it may take.
#ifndef GREY_CONSENSUS_RAFT_LOG_LANE_OPTIONS_H_
#define GREY_CONSENSUS_RAFT_LOG_LANE_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "core/types.h"

namespace grey::raft {

struct LaneOptions {
  uint32_t lane = 0;
  std::string folder;
  uint64_t segment_size = 16 << 20;
  uint64_t budget_bytes = 512 << 20;  // of all segments; half of it is kept for slow followers
  uint64_t kept_bytes = 4 << 20;      // of each group's newest entries, in memory after a start
  uint64_t kept_groups = UINT64_MAX;  // if the lane has more, they share the bytes of this many
  // Group commit under load: a write that follows one of many entries begins so long after that one
  // began, or when it has ended if that is later. 0: as soon as it has ended.
  uint64_t commit_delay_ns = 2'000'000;
  bool may_create = true;  // the data directory is new; otherwise a lane that is not there was lost

  // --- Of a repair, which puts a lane together from what is left.

  // Why the lane counts as damaged although what stands in it fits together; or "".
  std::string doubt = {};
  // With `may_create`: how far the groups of the lane that was here may have come.
  std::optional<LogPosition> lost = {};
};

// What entries are appended for. While the next segment cannot be prepared, the end of the current
// one is kept: each of these may go further into it than the one before.
enum class AppendFor : uint8_t {
  proposals = 0,    // of a leader: what it takes in, the others must be able to take too
  replication = 1,  // what stands in the leader's log
  upkeep = 2,       // of consensus only: a term that cannot begin serves no reads either
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_LANE_OPTIONS_H_
