// Lets go of a lane's old segments: moves its groups' boundaries behind them, and has what pins
// them carried forward.
#ifndef GREY_CONSENSUS_RAFT_LOG_SEGMENT_RECLAIMER_H_
#define GREY_CONSENSUS_RAFT_LOG_SEGMENT_RECLAIMER_H_

#include <vector>

#include "log/encryption/lane_rewriter.h"
#include "log/entry_carrier.h"
#include "log/log_retention.h"

namespace grey::raft {

class SegmentReclaimer {
 public:
  SegmentReclaimer(LaneContext* lane, BatchWriter* writer, EntryCarrier* carrier,
                   LaneRewriter* rewriter)
      : lane_(lane), writer_(writer), carrier_(carrier), rewriter_(rewriter) {}

  // Lets go of as much as there is too much of and the groups allow.
  void run();
  // The same after a write, but only once the log has grown by some since the last time: every
  // group of the lane is asked.
  void after_batch();
  void set_retention(LogRetention retention, ReplayLimits replay) {
    retention_ = retention;
    replay_limits_ = replay;
  }
  // Whether the last run() has kept a segment only for a member that will replay it.
  bool holds_replay() const { return holds_replay_; }

 private:
  bool enough_kept(uint64_t kept) const;
  bool oldest_is_replicated() const;
  bool keep_for_replay(uint64_t kept);
  void carry_quiet(uint64_t kept, const std::vector<LaneGroup*>& groups);
  bool compact_oldest(uint64_t kept);
  void move_boundary(LaneGroup* group, LogIndex index);
  uint64_t oldest_generation() const;
  bool carrying_helps(uint64_t kept, const std::vector<LaneGroup*>& pins) const;

  LaneContext* lane_;
  BatchWriter* writer_;
  EntryCarrier* carrier_;
  LaneRewriter* rewriter_;
  LogRetention retention_ = LogRetention::budget;
  // Unlimited until set, so that a restart does not drop what the previous process has kept.
  ReplayLimits replay_limits_{UINT64_MAX, UINT64_MAX};
  bool holds_replay_ = false;
  // When it has looked last:
  uint64_t generation_ = 0;
  uint64_t offset_ = 0;
  uint64_t carried_ = 0;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_SEGMENT_RECLAIMER_H_
