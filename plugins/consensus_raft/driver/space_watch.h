// Watches how much room the disk of the data directory has left.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_SPACE_WATCH_H_
#define GREY_CONSENSUS_RAFT_DRIVER_SPACE_WATCH_H_

#include <algorithm>
#include <atomic>
#include <functional>

#include "grey/glue/ref.h"
#include "grey/glue/status.h"
#include "grey/host.h"
#include "grey/storage_space.h"
#include "log/lane_file_check.h"
#include "log/log_retention.h"

namespace grey::raft {

// One a process. Everything on loop 0, but for what is said.
class SpaceWatch {
 public:
  // Nearly full: less than `min_free` bytes beyond what the storage engine reserves; no longer so
  // once there is a quarter more than that. 0: never. Below twice `min_free`, the log and the
  // engine are asked to free space. Blocks for the first measurement. The files of `lanes` log
  // lanes are checked along with the measurements.
  SpaceWatch(Host* host, uint64_t min_free, size_t lanes, uint64_t segment_size);

  // Asks the disk again; nothing while an answer is still to come.
  void look();
  // Any loop.
  bool nearly_full() const { return nearly_full_.load(std::memory_order_relaxed); }
  // Below eight times `min_free`: a fast writer could fill the disk within seconds.
  bool filling_up() const { return filling_up_.load(std::memory_order_relaxed); }
  // A lane's share of the free space beyond filling_up(), and of the segments that may be open at
  // once. 0 if the free space is unknown.
  uint64_t spare_bytes_per_lane() const { return spare_.load(std::memory_order_relaxed); }
  size_t lanes() const { return lanes_; }
  LogRetention retention() const { return retention_.load(std::memory_order_relaxed); }
  const LaneFileCheck& lane_files() const { return lane_files_; }
  // Any loop. Whether a follower may store `bytes` of entries and still keep about half of
  // `min_free`. Claims are counted, because a leader can fill a disk between two measurements.
  bool claim(uint64_t bytes);
  // Calls `done` when nothing is under way any more; no look() after it.
  void close(std::function<void()> done);

 private:
  struct Measurement {
    Status status = ok_status();
    uint64_t free = 0;
    uint64_t reserved = 0;  // by the engine
    bool below(uint64_t bytes) const { return free - std::min(free, reserved) < bytes; }
  };

  Measurement measure(StorageSpace* engine) const;  // blocking; `engine` may be null
  bool is_low(const Measurement& space) const { return space.below(2 * min_free_); }
  void answered(const Measurement& space);
  void renew_allowance(const Measurement& space);

  Host* host_;
  const uint64_t min_free_;
  const size_t lanes_;
  const uint64_t segment_size_;
  LaneFileCheck lane_files_;
  std::atomic<uint64_t> spare_{0};
  std::atomic<bool> nearly_full_{false};
  std::atomic<bool> filling_up_{false};
  std::atomic<LogRetention> retention_{LogRetention::budget};
  std::atomic<int64_t> allowance_bytes_{INT64_MAX};  // the last claim may overdraw it
  uint64_t full_since_ns_ = 0;
  bool asking_ = false;
  Ref<StorageSpace> engine_;  // only while asking_
  std::function<void()> closed_;
  Ref<Instrument> free_bytes_;
  Ref<Instrument> nearly_full_shown_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_SPACE_WATCH_H_
