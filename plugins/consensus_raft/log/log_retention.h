// How much of the log a lane keeps beyond what a restart needs.
#ifndef GREY_CONSENSUS_RAFT_LOG_LOG_RETENTION_H_
#define GREY_CONSENSUS_RAFT_LOG_LOG_RETENTION_H_

#include <cstdint>

namespace grey::raft {

enum class LogRetention : uint8_t {
  budget = 0,        // half of the log budget
  unreplicated = 1,  // disk space is low: only entries that a follower is known to lack
  none = 2,          // the disk stays nearly full
};

// How far a lane may grow to keep the entries that a member will replay.
struct ReplayLimits {
  uint64_t log_bytes = 0;    // of all its segments
  uint64_t index_bytes = 0;  // of the EntryRuns of all its groups, in memory
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_LOG_RETENTION_H_
