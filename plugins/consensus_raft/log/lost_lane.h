// How far the replicas of a lost lane are assumed to have come.
#ifndef GREY_CONSENSUS_RAFT_LOG_LOST_LANE_H_
#define GREY_CONSENSUS_RAFT_LOG_LOST_LANE_H_

#include <cstdint>

namespace grey::raft {

// Marks a position as an estimate. A restored log exceeds it; the assumed term is what keeps the
// replica from voting until it has caught up.
inline constexpr uint64_t kLostLaneIndex = uint64_t{1} << 40;
// The number of elections that may have followed the latest known term.
inline constexpr uint64_t kLostLaneTerms = uint64_t{1} << 20;

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_LOST_LANE_H_
