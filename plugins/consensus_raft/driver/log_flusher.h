// Flushes a replica's engine when its entries keep the log from releasing a segment.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_LOG_FLUSHER_H_
#define GREY_CONSENSUS_RAFT_DRIVER_LOG_FLUSHER_H_

#include <cstdint>
#include <optional>

#include "core/types.h"
#include "grey/status.h"

namespace grey::raft {

class GroupReplica;

// A flush frees the segment only once its entries are applied, and many small flushes stall an
// engine. A replica with a backlog therefore waits. It checks again at each whole second of the
// monotonic clock, so the waiting groups of all loops ask together and the engine merges their
// flushes.
class LogFlusher {
 public:
  explicit LogFlusher(GroupReplica* replica) : replica_(replica) {}

  // The entries up to `index` pin a segment.
  void request(LogIndex index);
  // A deadline may have passed.
  void on_time();
  uint64_t next_deadline_ns() const { return deferred_ ? deferred_->check_at_ns : UINT64_MAX; }
  bool is_flushing() const { return is_flushing_; }

 private:
  struct Deferred {
    LogIndex index;
    uint64_t flush_anyway_at_ns = 0;
    uint64_t check_at_ns = 0;
  };

  uint64_t now_ns() const;
  bool is_durable(LogIndex index) const;
  void flush();
  void on_flushed(Status status, uint64_t durable_before);

  GroupReplica* replica_;
  std::optional<Deferred> deferred_;
  bool is_flushing_ = false;
  uint64_t not_before_ns_ = 0;  // set after a flush that made nothing durable
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_LOG_FLUSHER_H_
