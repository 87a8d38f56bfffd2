// Rids a lane of outdated files: those that may hold plaintext or data under an old key.
//
// It replaces the prepared segment, moves the writer to it, has the reclaimer release the older
// segments, and deletes their files. Each step is an ordinary operation of the lane, so a crash
// needs no special recovery.
#ifndef GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_LANE_REWRITER_H_
#define GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_LANE_REWRITER_H_

#include <atomic>
#include <set>
#include <vector>

#include "log/entry_carrier.h"

namespace grey::raft {

class LaneRewriter {
 public:
  LaneRewriter(LaneContext* lane, BatchWriter* writer, EntryCarrier* carrier)
      : lane_(lane), writer_(writer), carrier_(carrier) {}

  // --- Any thread; only with encryption.
  void start() { ++requested_; }
  // Blocks.
  Status add_usage(EncryptionUsage* usage) const;

  // --- On the lane's loop.

  // Takes the next step, if a rewrite is in progress. Call periodically.
  void tick();
  // Whether the reclaimer should release the oldest segment that it still keeps.
  bool wants_oldest_released() const;
  // Whether it should still keep entries that a follower lacks.
  bool waits_for_followers() const;
  // These groups prevent the release. Copies their entries forward unless a flush helps soon.
  void unpin(const std::vector<LaneGroup*>& pins);

 private:
  static constexpr uint32_t kNotPinned = UINT32_MAX;

  // From the moment at which the writer is in an up-to-date segment.
  struct Release {
    uint64_t since_ns = 0;  // 0: not begun
    uint64_t next_round_ns = 0;
    std::set<uint32_t> tried;  // groups whose copy was started in this round
  };

  uint64_t waited_ns() const { return lane_->loop->now_ns() - release_.since_ns; }

  LaneContext* lane_;
  BatchWriter* writer_;
  EntryCarrier* carrier_;
  Release release_;
  // Counters, so that a request is not lost if it arrives while the previous rewrite finishes.
  std::atomic<uint64_t> requested_{0};
  std::atomic<uint64_t> finished_{0};
  std::atomic<uint32_t> pinning_group_{kNotPinned};  // set only after a long wait
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_LANE_REWRITER_H_
