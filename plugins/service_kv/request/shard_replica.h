// This node's replica of one group: its consensus group, state machine, expiry timer and health.
// The object also exists while the node has no replica, and is opened and closed as replicas move.
#ifndef GREY_SERVICE_KV_SHARD_REPLICA_H_
#define GREY_SERVICE_KV_SHARD_REPLICA_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "request/large_write_gate.h"
#include "request/lock_keeper.h"
#include "request/replay_gate.h"
#include "request/replica_health.h"
#include "request/report.h"
#include "request/route_host.h"
#include "request/split_throttle.h"
#include "request/time_keeper.h"
#include "request/txn_shared.h"
#include "request/write_gate.h"
#include "shard/state_machine.h"

namespace grey::kv {

// The parameters of ShardReplica::open().
struct LocalReplica {
  uint64_t id = 0;
  // It is one of the group's initial replicas. Otherwise, a replica without a log waits until a
  // leader adds it.
  bool founds = false;
  AppliedState applied{};  // the position of its partition
};

// A parent at the entry that begins a fork.
struct ForkSource {
  FencedView state = {};
  Handover handover = {};
  uint64_t journaled_bytes = 0;  // see SplitThrottle
};

struct ForkProgress {
  bool is_running = false;
  bool lacks_space = false;
  uint64_t copied_bytes = 0;
};

class ReplicaObserver {
 public:
  // The role, the leader or the data has changed.
  virtual void replica_changed() = 0;
  // Waiting operations may now proceed.
  virtual void replica_unblocked() = 0;
  virtual void replica_closed() = 0;

 protected:
  ~ReplicaObserver() = default;
};

// On the group's loop.
class ShardReplica final : private MachineObserver, private TimeKeeperHost {
 public:
  ShardReplica(RouteHost* host, uint32_t group, ReplicaObserver* observer)
      : host_(host), group_number_(group), observer_(observer) {}

  // The partition must be open. After close(), it takes a replica with a greater id.
  Status open(Consensus* consensus, const LocalReplica& replica, ErrorText* error);
  // Requests are then forwarded. Calls `done` once the consensus and the engine have let go.
  void close(std::function<void()> done);
  // Like close(), for shutdown: the machine stays, because reads in flight still use it.
  void stop(std::function<void()> done);
  void topology_changed();
  // Why the replica cannot be opened.
  void set_problem(std::string problem) { problem_ = std::move(problem); }

  uint32_t group_number() const { return group_number_; }
  Group* group() const { return group_.get(); }  // null: not open
  KvMachine* machine() const { return machine_.get(); }
  TimeKeeper* time_keeper() const { return keeper_.get(); }  // set while machine() is
  uint64_t replica_id() const { return group_ ? replica_id_ : 0; }
  // Whether the data is still that of the replica with this id.
  bool has_data_of(uint64_t replica_id) const { return machine_ && replica_id == replica_id_; }
  uint64_t data_id() const { return replica_id_; }
  bool closing() const { return closing_; }
  ReplicaHealth& health() { return health_; }
  WriteGate& gate() { return gate_; }
  LockQueue& lock_queue() { return lock_queue_; }
  LargeWriteGate& large_writes() { return large_writes_; }
  SplitThrottle& split_throttle() { return split_throttle_; }
  const StuckLocks& stuck_locks() const { return lock_keeper_.stuck(); }  // of a leader
  std::string problem() const;                                            // empty: none
  bool engine_is_full() const { return machine_ && machine_->engine_is_full(); }

  // Updates status(), on which the following methods are based.
  void refresh();
  const GroupStatus& status() const { return status_; }
  bool leads() const { return status_.role == GroupRole::leader; }
  uint64_t leader_changes() const { return leader_changes_; }
  // Starts or stops the background work of a leader.
  void update_keepers();
  // It is open, belongs to its group and has not failed.
  bool usable() const;
  // A linearizable read would not have to wait for it to catch up.
  bool is_current() const;
  bool serves_stale() const;
  // It has everything that it may have served before it was opened.
  bool caught_up() const { return replay_.caught_up(status_); }
  bool may_be_leftover() const;
  // False for a sealed parent, and for a child until this node knows that its split is committed.
  bool owns_slots() const;
  // A time at which no child can have served yet; 0: unknown.
  uint64_t unsealed_at_ns() const {
    return machine_ && machine_->is_sealed() ? unsealed_at_ns_ : UINT64_MAX;
  }
  SplitReport split_report() const;
  // How long its shard has been live while it does not own its slots; otherwise 0.
  uint64_t paused_ns() const;

  // Proposes one of the leader's own commands. False: not now, and `proposal` is not called.
  bool propose_upkeep(const Buffer& command, Proposal* proposal) override;
  // Reports a failed engine call.
  void machine_failed(Status status) noexcept override;

  // Set by the reconciler on a leader: why the group has not reached its target. Empty if it has.
  std::string waits_for;
  // Set by the resident: even after a crash, the node opens no replica with a lower id.
  uint64_t durable_lowest_id = 0;
  // The node has looked for a replica to open. A group that appears later is left to the resident.
  bool was_examined = false;
  // Set by the driver of a split, which runs until its work or the leadership ends.
  bool has_split_driver = false;
  SplitReport split_progress;
  uint64_t drains_until_ns = 0;  // it starts no cross-shard transaction before then
  ForkSource fork_source;        // until the fork takes it
  ForkProgress fork_progress;    // set by the fork

 private:
  bool has_split_work() const;

  void machine_changed() noexcept override;
  void machine_applied(uint64_t bytes) noexcept override { host_->applied(group_number_, bytes); }
  void machine_rewrote(uint64_t bytes) noexcept override { large_writes_.applied(bytes); }
  TransitMemory* result_memory() noexcept override { return host_->transit_memory(); }
  bool acquire_read_slot() noexcept override { return host_->fetches()->try_acquire(); }
  void release_read_slot(uint64_t bytes) noexcept override {
    host_->fetches()->spend(bytes);
    host_->fetches()->release();
  }
  bool may_evaluate(uint64_t bytes) noexcept override {
    return host_->fetches()->may_evaluate(bytes);
  }
  void machine_sessions(const SessionCounts& counts) noexcept override;
  void machine_journal(JournalSize size) noexcept override;
  void machine_fenced(const FenceId& id, FencedView view) noexcept override;
  void machine_forks(const FencedView& state) noexcept override;
  void machine_timed(ShardTime soonest) noexcept override { keeper_->timed(soonest); }
  bool may_send_snapshot() noexcept override { return health_.may_send_snapshot(); }
  bool prepare_install() noexcept override { return health_.prepare_install(); }
  uint32_t feature_level() noexcept override { return host_->topology().control->cluster.level; }
  bool is_live() noexcept override { return host_->topology().map.is_live(group_number_); }
  Workers* workers() noexcept override { return host_->host()->workers(); }
  void machine_installed() noexcept override {
    health_.installed();
    unsealed_at_ns_ = 0;
  }
  void machine_txns_changed() noexcept override { lock_keeper_.wake(); }
  void machine_seals() noexcept override { unsealed_at_ns_ = current_at_ns(); }
  void machine_history_changed() noexcept override { observer_->replica_unblocked(); }
  uint64_t current_at_ns() noexcept override;

  KvMachine* timed_machine() override { return machine_.get(); }
  ServedClock* served_clock() override { return host_->served_clock(); }

  void time_has_begun() override { observer_->replica_unblocked(); }
  void reference_is_due(const LeaseId& id) override { host_->check_lease(group_number_, id); }
  void reference_is_revoked(uint32_t group, const LeaseId& id) override {
    host_->end_lease(group, id);
  }
  void expired(uint64_t keys) override { host_->expired(keys); }

  RouteHost* const host_;
  const uint32_t group_number_;
  ReplicaObserver* const observer_;
  std::unique_ptr<KvMachine> machine_;
  std::unique_ptr<TimeKeeper> keeper_;
  Ref<Group> group_;
  ReplicaHealth health_{host_, group_number_};
  WriteGate gate_;
  LockQueue lock_queue_{[this] { return host_->txn_shared()->current_age(); }};
  LargeWriteGate large_writes_{query_interface<StorageThrottle>(host_->storage()),
                               host_->rewrite_budget(), host_->calls(),
                               [this] { observer_->replica_unblocked(); }};
  SplitThrottle split_throttle_{[this] { observer_->replica_unblocked(); }};
  LockKeeper lock_keeper_{host_, group_number_, &lock_queue_};
  ReplayGate replay_;
  GroupStatus status_{};
  std::pair<uint32_t, uint32_t> quorums_{0, 0};  // as last passed to the group
  uint64_t replica_id_ = 0;
  uint64_t leader_changes_ = 0;
  uint64_t unsealed_at_ns_ = 0;
  uint64_t paused_at_ns_ = 0;  // 0: it is not paused
  uint64_t reported_sessions_ = 0;
  JournalSize reported_journal_;
  bool closing_ = false;
  std::string problem_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_REPLICA_H_
