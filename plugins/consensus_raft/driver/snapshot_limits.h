// What all snapshot transfers of a process share: their rate and how many run at once.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_SNAPSHOT_LIMITS_H_
#define GREY_CONSENSUS_RAFT_DRIVER_SNAPSHOT_LIMITS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

namespace grey::raft {

enum class SnapshotDirection : uint8_t { sending = 0, receiving = 1 };

// One chunk's share of the rate.
struct SnapshotReservation {
  uint64_t generation = 0;  // of the rate at which it was made; 0: not made yet
  uint64_t at_ns = 0;
};

// Any thread.
class SnapshotLimits {
 public:
  SnapshotLimits(uint64_t bytes_per_second, uint32_t transfers)
      : configured_rate_(bytes_per_second),
        configured_transfers_(transfers),
        bytes_per_second_(bytes_per_second),
        transfers_(transfers) {}

  // As in grey::SnapshotThrottle. A different rate cancels all reservations.
  void override_rate(uint64_t bytes_per_second);
  void set_extra_transfers(uint32_t count) { transfers_ = configured_transfers_ + count; }

  // Counts `bytes` unless `reservation` is still valid. They may pass if the result is not after
  // `now_ns`; otherwise it is the time to call again, at most a second ahead. Unused bandwidth is
  // not saved up, and all transfers in one direction share the rate.
  uint64_t reserve(SnapshotDirection direction, uint64_t bytes, uint64_t now_ns,
                   SnapshotReservation* reservation);

  // How long a transfer may hear nothing: some time, and what all others' next chunks may take.
  uint64_t silence_ns() const;

  uint32_t running(SnapshotDirection direction);

 private:
  friend class SnapshotSlot;
  struct SlotPool {
    uint32_t running = 0;
    std::vector<const void*> waiting;  // in the order in which they came
  };
  struct Lane {
    uint64_t free_at_ns = 0;
    SlotPool shards;
    // A node learns the cluster's settings, members and access rules from the control group, so
    // its small snapshot must not wait for the transfer of a shard, which can take hours.
    SlotPool control;
  };
  Lane& lane(SnapshotDirection direction) { return lanes_[static_cast<size_t>(direction)]; }

  const uint64_t configured_rate_;
  const uint32_t configured_transfers_;
  std::atomic<uint64_t> bytes_per_second_;  // written under the mutex
  std::atomic<uint32_t> transfers_;
  std::mutex mutex_;
  uint64_t generation_ = 1;
  Lane lanes_[2];
};

// One transfer's permission to run; given back with it.
class SnapshotSlot {
 public:
  SnapshotSlot(SnapshotLimits* limits, SnapshotDirection direction, uint32_t group);
  SnapshotSlot(const SnapshotSlot&) = delete;
  SnapshotSlot& operator=(const SnapshotSlot&) = delete;
  ~SnapshotSlot() { give_back(); }

  // Whether it is this one's turn. Asked for the first time it joins the end of the queue, and
  // keeps its place there until give_back().
  bool take();
  void give_back();
  // Whether another transfer waits for a slot of the same pool.
  bool is_contended() const;

 private:
  SnapshotLimits* limits_;
  SnapshotLimits::SlotPool* pool_;  // guarded by the mutex of `limits_`
  bool held_ = false;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_SNAPSHOT_LIMITS_H_
