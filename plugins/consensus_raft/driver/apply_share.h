// What the groups of a loop have in common when they apply: memory, and the time of a turn.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_APPLY_SHARE_H_
#define GREY_CONSENSUS_RAFT_DRIVER_APPLY_SHARE_H_

#include <cstdint>

namespace grey::raft {

class ApplyShare {
 public:
  // Of entries that are committed and not applied, roughly.
  void add_waiting(uint64_t bytes) { waiting_bytes_ += bytes; }
  void remove_waiting(uint64_t bytes) { waiting_bytes_ -= bytes; }
  bool is_full() const { return waiting_bytes_ >= kMostBytes; }

  // Whether so many entries that nobody waits for may be applied in the turn that began at
  // `turn_ns`. Groups that gather come due together, and all at once would hold up everybody else.
  bool may_apply(uint64_t turn_ns, uint64_t entries) {
    if (turn_ns != turn_ns_) applied_ = 0;
    turn_ns_ = turn_ns;
    if (applied_ >= kEntriesPerTurn) return false;
    applied_ += entries;
    return true;
  }

  // A state machine has worked for `ns` in the loop iteration that began at `iteration_ns`.
  void worked(uint64_t iteration_ns, uint64_t ns) {
    worked_ns_ = (iteration_ns == worked_in_ns_ ? worked_ns_ : 0) + ns;
    worked_in_ns_ = iteration_ns;
  }
  // Whether another group may apply in that iteration. A transaction can give every group a large
  // batch at once. A second slice is kept for the groups that had to wait.
  bool has_time(uint64_t iteration_ns, bool has_waited) const {
    return iteration_ns != worked_in_ns_ || worked_ns_ < (has_waited ? 2 : 1) * kSliceNs;
  }

 private:
  static constexpr uint64_t kSliceNs = 25'000'000;
  static constexpr uint64_t kMostBytes = 32 << 20;
  static constexpr uint64_t kEntriesPerTurn = 128;  // half a millisecond or so

  uint64_t waiting_bytes_ = 0;
  uint64_t turn_ns_ = 0;
  uint64_t applied_ = 0;
  uint64_t worked_in_ns_ = 0;
  uint64_t worked_ns_ = 0;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_APPLY_SHARE_H_
