// Connects a SlowDiskDetector to the log lanes, the peers and the operator. One per process.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_SLOW_DISK_WATCH_H_
#define GREY_CONSENSUS_RAFT_DRIVER_SLOW_DISK_WATCH_H_

#include <atomic>
#include <mutex>
#include <set>
#include <vector>

#include "driver/driver_options.h"
#include "driver/slow_disk_detector.h"
#include "grey/glue/ref.h"
#include "grey/peers.h"

namespace grey::raft {

// The handler of kChannelDiskReports.
class SlowDiskWatch final : public PeerHandler {
 public:
  SlowDiskWatch(Host* host, const DriverOptions& options);

  // Any loop.
  void record_sync(uint64_t sync_ns, uint64_t loop_lag_ns);
  bool own_is_slow() const { return slow_.load(std::memory_order_relaxed); }
  bool peer_is_slow(uint32_t node);

  // On loop 0, several times a second. Returns true if the log should sync once, for a sample.
  bool tick(const std::vector<uint32_t>& connected_nodes);

  uint32_t loop_of(uint32_t /*route*/) noexcept override { return 0; }
  void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                  const PeerInfo* info) noexcept override;

 private:
  void publish();

  Host* const host_;
  SlowDiskDetector detector_;
  uint64_t next_tick_ns_ = 0;
  Ref<Instrument> gauge_;
  std::atomic<uint64_t> worst_sync_ns_{0};  // among the lanes, since the last tick
  std::atomic<uint64_t> worst_lag_ns_{0};   // among their loops
  std::atomic<bool> slow_{false};
  std::mutex mutex_;
  std::set<uint32_t> slow_peers_;  // guarded by mutex_
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_SLOW_DISK_WATCH_H_
