// A shard's transaction table as of the entries that this replica has applied. Each change is also
// written in its entry's batch, so restarts and snapshots preserve it.
#ifndef GREY_SERVICE_KV_APPLIED_TXNS_H_
#define GREY_SERVICE_KV_APPLIED_TXNS_H_

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "shard/apply_batch.h"
#include "shard/machine_observer.h"
#include "shard/machine_part.h"
#include "shard/txn_table.h"

namespace grey::kv {

// Beyond these, a prepare is refused as busy. They are part of the log's meaning: never change
// them.
inline constexpr uint64_t kMaxOpenLocks = 4096;
inline constexpr uint64_t kMaxOpenLockBytes = 128 << 20;

// On the group's loop. The arguments outlive it.
class AppliedTxns final : public MachinePart, private Task {
 public:
  // `empty`: the partition has no data. `loaded` follows each read() that did not finish at once.
  AppliedTxns(EngineCalls* engine, ApplyBatch* batch, MachineObserver* observer, bool empty,
              std::function<void(Status)> loaded);

  // Loads the table, unless it is known or being loaded.
  void read();
  // The stored table may differ from the cached one: discards that and reads again.
  void invalidate();
  void close() { retry_->cancel(); }

  // Until then the table is empty, and nothing can be applied or read linearizably.
  bool known() const { return known_; }
  // It keeps a released lock until the engine has the lock's writes, so that a reader sees either.
  const TxnTable& table() const { return table_; }

  // The rest is for applying entries, and ignores released locks.
  bool conflicts(const KeyClaim& claim) const;
  // Whether a lock taken before `expires` keeps the key from expiring.
  bool suspends_expiry(std::string_view key, ShardTime expires) const;
  // The same, and notes the timer in those locks. An exclusive lock also postpones the sweep of a
  // key that had already expired, whose event would have a higher revision than the prepared write.
  bool postpone_sweep(std::string_view key, ShardTime expires);
  // Whether the key is locked. If so, the leader looks at `timer` again when a lock is released.
  bool recheck_on_release(std::string_view key, ShardTime timer);
  bool is_full() const;
  bool has_open_txns() const {
    return table_.locks.size() != released_.size() || !table_.decisions.empty();
  }
  // Of the locks that this batch has added, which stay in memory until it is written.
  uint64_t added_bytes() const { return added_bytes_; }

  void add_lock(const Lock& lock);
  void release_lock(const TxnId& id);
  void add_decision(const TxnId& id, Decision decision);
  void erase_decision(const TxnId& id);
  // Never lowers either limit.
  void raise_floor(uint32_t node, Floor floor);
  // Sets TxnTable::tracked_since, which must be 0.
  void track_erases(uint64_t revision);
  void set_revision_offset(uint64_t offset);
  void set_floor_lead(uint64_t lead) { table_.floor_lead = lead; }
  void set_split(SplitState split);
  // Raises TxnTable::intact_since.
  void note_loss(uint64_t revision);
  // Adds the new locks and decisions to the batch. On a follower, most have already ended by then.
  void save();
  void batch_written();

 private:
  struct MarkerRead;

  void marker_read(uint64_t number, Status status);
  void read_ended(uint64_t number, Status status, TxnTable table);
  void mark_changed();
  void put(const std::string& key, std::string_view value);
  void run() noexcept override;  // retries a read

  EngineCalls* const engine_;
  ApplyBatch* const batch_;
  MachineObserver* const observer_;
  const std::function<void(Status)> loaded_;
  Ref<Timer> retry_;
  bool known_;
  bool reading_ = false;
  uint64_t reads_ = 0;  // only the latest counts
  // The partition has the marker record. Without one, loading needs no scan.
  bool marked_ = false;
  bool changed_ = false;  // in this batch
  TxnTable table_;
  std::vector<TxnId> added_;     // in this batch
  std::vector<TxnId> released_;  // likewise
  uint64_t open_bytes_ = 0;
  uint64_t added_bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_APPLIED_TXNS_H_
