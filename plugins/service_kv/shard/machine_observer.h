// The events that a shard's state machine reports to its owner.
#ifndef GREY_SERVICE_KV_MACHINE_OBSERVER_H_
#define GREY_SERVICE_KV_MACHINE_OBSERVER_H_

#include <cstdint>

#include "grey/loop.h"
#include "grey/status.h"
#include "shard/fence.h"
#include "shard/shard_clock.h"
#include "shard/transit_memory.h"

namespace grey::kv {

// What one batch did to the shard's memory of clients with sessions.
struct SessionCounts {
  uint64_t clients = 0;      // that are remembered now
  uint64_t repeated = 0;     // writes proposed here that had been done before
  uint64_t crowded_out = 0;  // clients forgotten before their time, since too many others came
};

// Told on the group's loop.
class MachineObserver {
 public:
  virtual void machine_changed() noexcept = 0;                // see StateMachine::group_changed
  virtual void machine_applied(uint64_t bytes) noexcept = 0;  // written to the engine
  // The bytes of that batch that appends and touches wrote again.
  virtual void machine_rewrote(uint64_t /*bytes*/) noexcept {}
  virtual void machine_failed(Status status) noexcept = 0;  // of apply() or an engine read
  virtual void machine_sessions(const SessionCounts& counts) noexcept = 0;  // after each batch
  virtual void machine_fenced(const FenceId& id, FencedView view) noexcept = 0;
  // A batch has given keys a time to live; the soonest expires then.
  virtual void machine_timed(ShardTime soonest) noexcept = 0;
  // False postpones the snapshot; the group asks again.
  virtual bool may_send_snapshot() noexcept { return true; }
  virtual bool prepare_install() noexcept { return true; }
  // For the compression of snapshots only: what is applied must not depend on the level.
  virtual uint32_t feature_level() noexcept { return 1; }
  // False for a child whose split is not committed, and for a retired parent.
  virtual bool is_live() noexcept { return true; }
  virtual Workers* workers() noexcept { return nullptr; }
  virtual void machine_installed() noexcept {}  // a snapshot has replaced the data
  // Locks or decisions were added, released or loaded.
  virtual void machine_txns_changed() noexcept {}
  // The seal of a split is being applied.
  virtual void machine_seals() noexcept {}
  // The entry that begins a fork has been applied, and `state` is the state after it.
  virtual void machine_forks(const FencedView& /*state*/) noexcept {}
  // A batch has changed the watch history.
  virtual void machine_history_changed() noexcept {}
  // The size of the change journal after a batch.
  virtual void machine_journal(JournalSize /*size*/) noexcept {}
  virtual TransitMemory* result_memory() noexcept { return nullptr; }
  // A slot for an optional engine read, if one is free. Release it with the bytes that were read.
  virtual bool acquire_read_slot() noexcept { return false; }
  virtual void release_read_slot(uint64_t /*bytes*/) noexcept {}
  // See FetchQueue::may_evaluate().
  virtual bool may_evaluate(uint64_t /*bytes*/) noexcept { return true; }
  // See GroupStatus::current_at_ns.
  virtual uint64_t current_at_ns() noexcept { return 0; }

 protected:
  ~MachineObserver() = default;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_MACHINE_OBSERVER_H_
