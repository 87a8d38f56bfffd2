// Decides whether this node's disk is slow relative to its peers' disks. No I/O and no clock.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_SLOW_DISK_DETECTOR_H_
#define GREY_CONSENSUS_RAFT_DRIVER_SLOW_DISK_DETECTOR_H_

#include <cstdint>
#include <deque>
#include <map>
#include <set>

#include "driver/wire.h"

namespace grey::raft {

// Nodes exchange reports only while one of them suspects its disk or has found it slow.
class SlowDiskDetector {
 public:
  static constexpr uint64_t kTickNs = 250'000'000;

  // Syncs below `threshold_ns` are never slow. 0: this node never considers its disk slow.
  SlowDiskDetector(uint64_t threshold_ns, uint64_t cooldown_ns)
      : threshold_ns_(threshold_ns), base_cooldown_ns_(cooldown_ns), cooldown_ns_(cooldown_ns) {}

  // About every kTickNs, with the latency of the log's syncs since the last call; 0: none ran.
  // Up to two loop iterations of that latency are not the disk's. A node subtracts them only to
  // judge itself: the remainder is too low a baseline for its peers.
  void tick(uint64_t now_ns, uint64_t sync_ns, uint64_t loop_lag_ns);
  void heard(uint64_t now_ns, uint32_t node, const DiskReport& report);

  // The rest describes the last tick.
  DiskReport report() const { return {condition_, latency_ns(&Sample::sync_ns)}; }
  bool owes_report_to(uint32_t node) const;
  // The log is idle, but a comparison needs a current latency.
  bool needs_probe() const;
  // The upper median of the peers' latencies, so at least half of them are as fast; 0: unknown.
  uint64_t peer_latency_ns() const;
  std::set<uint32_t> slow_peers() const;

 private:
  struct Sample {
    uint64_t at_ns;
    uint64_t sync_ns;
    uint64_t disk_ns;  // without the loop's lag
  };
  struct Peer {
    uint64_t at_ns = 0;
    DiskReport report;
  };

  uint64_t latency_ns(uint64_t Sample::*field) const;
  bool is_slow(uint64_t sync_ns) const;
  DiskCondition judge();

  const uint64_t threshold_ns_;
  const uint64_t base_cooldown_ns_;
  uint64_t cooldown_ns_;  // grows with each relapse
  uint64_t now_ns_ = 0;
  uint64_t last_slow_ns_ = 0;  // 0: never
  DiskCondition condition_ = DiskCondition::normal;
  std::deque<Sample> samples_;
  std::map<uint32_t, Peer> peers_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_SLOW_DISK_DETECTOR_H_
