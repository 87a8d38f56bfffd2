// The consensus as the kernel and services see it: lanes opened, groups placed on loops, frames
// handed to the loop that runs their groups.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_RAFT_CONSENSUS_H_
#define GREY_CONSENSUS_RAFT_DRIVER_RAFT_CONSENSUS_H_

#include <atomic>
#include <memory>
#include <vector>

#include "driver/loop_driver.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "grey/snapshot_throttle.h"

namespace grey::raft {

class RaftConsensus final : public InterfaceOf<Consensus> {
 public:
  RaftConsensus(Object* owner, Host* host);
  virtual ~RaftConsensus();

  // --- As Plugin, on loop 0.
  Status start(ErrorText* error);
  void drain(Completion* done);
  void stop(Completion* done);

  const std::vector<std::unique_ptr<Lane>>& lanes() const { return lanes_; }

  // --- grey::Consensus
  Object* query(const char* interface_id) noexcept override;
  uint32_t loop_of(uint32_t group) noexcept override;
  uint64_t replica_of(uint32_t group, ReplicaLog* left) noexcept override {
    return known_.find(group, left);
  }
  Status open_group(const GroupOptions* options, StateMachine* machine, Group** out,
                    ErrorText* error) noexcept override;
  void drop_group(uint32_t group, uint64_t replica_id, Completion* done) noexcept override;

 private:
  // Channel 1.
  class MessageHandler final : public PeerHandler {
   public:
    explicit MessageHandler(RaftConsensus* owner) : owner_(owner) {}
    uint32_t loop_of(uint32_t route) noexcept override { return owner_->route_loop(route); }
    void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                    const PeerInfo* info) noexcept override;

   private:
    RaftConsensus* owner_;
  };
  // Channel 2.
  class SnapshotHandler final : public PeerHandler {
   public:
    explicit SnapshotHandler(RaftConsensus* owner) : owner_(owner) {}
    uint32_t loop_of(uint32_t route) noexcept override { return owner_->route_loop(route); }
    void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                    const PeerInfo* info) noexcept override;

   private:
    RaftConsensus* owner_;
  };
  class Throttle final : public InterfaceOf<SnapshotThrottle> {
   public:
    explicit Throttle(RaftConsensus* owner) : InterfaceOf(owner), consensus_(owner) {}
    void override_rate(uint64_t bytes_per_second) noexcept override {
      consensus_->snapshot_limits_->override_rate(bytes_per_second);
    }
    void set_extra_transfers(uint32_t count) noexcept override {
      consensus_->snapshot_limits_->set_extra_transfers(count);
    }

   private:
    RaftConsensus* consensus_;
  };

  uint32_t route_loop(uint32_t route) const {
    return route % static_cast<uint32_t>(drivers_.size());
  }
  void report_ignored_lanes();
  void close_log(Completion* done);
  void refuse_frame(uint32_t from, const char* what);
  void receive_liveness(uint32_t from, uint32_t route, WireReader* reader);
  // Calls `function(driver, done)` on every driver's loop, then `all_done` on loop 0.
  void on_every_loop(std::function<void(LoopDriver*, std::function<void()>)> function,
                     std::function<void()> all_done);

  Host* host_;
  DriverOptions options_;
  // Before the lanes: what waits in their queues may hold a transfer's slot to the end.
  std::unique_ptr<SnapshotLimits> snapshot_limits_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  std::unique_ptr<const LoopMap> map_;
  std::vector<std::unique_ptr<LoopLogs>> logs_;  // by loop
  std::unique_ptr<LoopGauges[]> gauges_;  // by loop
  std::unique_ptr<SpaceWatch> space_;
  std::unique_ptr<SlowDiskWatch> disks_;
  KnownReplicas known_;
  std::vector<std::unique_ptr<LoopDriver>> drivers_;
  MessageHandler messages_;
  SnapshotHandler snapshots_;
  Throttle throttle_{this};
  std::unique_ptr<class GaugeRefresher> refresher_;
  Ref<Instrument> refused_frames_;
  std::atomic<uint64_t> refused_second_{UINT64_MAX};  // in which the last was logged
  bool started_ = false;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_RAFT_CONSENSUS_H_
