// Tracks which replicas of a group have corrupt state, and paces the rebuild of the local one.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_REBUILD_TRACKER_H_
#define GREY_CONSENSUS_RAFT_DRIVER_REBUILD_TRACKER_H_

#include <cstdint>
#include <map>

#include "core/types.h"

namespace grey::raft {

class RebuildTracker {
 public:
  bool corrupt() const { return corrupt_; }
  void set_corrupt(bool corrupt) { corrupt_ = corrupt; }

  // Whether to send the local condition to the peers now: periodically while corrupt, and once
  // when that ends.
  bool announce_now(uint64_t now_ns) {
    if (corrupt_ == announced_ && (!corrupt_ || now_ns < announce_at_ns_)) return false;
    announced_ = corrupt_;
    announce_at_ns_ = now_ns + kAnnounceNs;
    return true;
  }

  // A peer's announcement expires, because the one that withdraws it may be lost.
  void peer_announced(ReplicaId peer, bool corrupt, uint64_t now_ns) {
    std::erase_if(peers_, [=](const auto& one) { return one.second + kRecentNs < now_ns; });
    peers_[peer] = corrupt ? now_ns + kExpiryNs : now_ns;
  }
  bool peer_corrupt(ReplicaId peer, uint64_t now_ns) const {
    const auto found = peers_.find(peer);
    return found != peers_.end() && now_ns < found->second;
  }
  // Also true just after a rebuild, until the peer has reported its disk space again.
  bool peer_recently_corrupt(ReplicaId peer, uint64_t now_ns) const {
    const auto found = peers_.find(peer);
    return found != peers_.end() && now_ns < found->second + kRecentNs;
  }

  // Whether to pause applying for an offered snapshot. After a failed transfer the replica first
  // gets time to apply its backlog.
  bool accept_offer(uint64_t now_ns) {
    if (now_ns < retry_at_ns_) return false;
    paused_until_ns_ = now_ns + kExpiryNs;
    return true;
  }
  void transfer_failed(uint64_t now_ns) { retry_at_ns_ = now_ns + kRetryNs; }
  // True once, when the offers have stopped or are no longer of use.
  bool end_pause(uint64_t now_ns, bool leads) {
    if (paused_until_ns_ == 0 || (corrupt_ && !leads && now_ns < paused_until_ns_)) return false;
    paused_until_ns_ = 0;
    return true;
  }

 private:
  static constexpr uint64_t kAnnounceNs = 500'000'000;
  static constexpr uint64_t kExpiryNs = 5'000'000'000;
  static constexpr uint64_t kRecentNs = 1'000'000'000;
  static constexpr uint64_t kRetryNs = 5'000'000'000;

  bool corrupt_ = false;
  bool announced_ = false;
  uint64_t announce_at_ns_ = 0;
  uint64_t paused_until_ns_ = 0;
  uint64_t retry_at_ns_ = 0;
  std::map<ReplicaId, uint64_t> peers_;  // corrupt peers, with the expiry of their announcement
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_REBUILD_TRACKER_H_
