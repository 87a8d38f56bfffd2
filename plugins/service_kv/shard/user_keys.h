// The users' keys of a shard, as commands see them. Every change to a key goes through write().
#ifndef GREY_SERVICE_KV_USER_KEYS_H_
#define GREY_SERVICE_KV_USER_KEYS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "shard/applied_clock.h"
#include "shard/applied_history.h"
#include "shard/applied_txns.h"
#include "shard/apply_batch.h"
#include "shard/lease_records.h"
#include "shard/machine_part.h"
#include "shard/recent_changes.h"
#include "shard/value_record.h"

namespace grey::kv {

struct StoredKey {
  bool exists = false;  // false for an expired key; the next four are then empty
  uint64_t revision = 0;
  uint64_t value_size = 0;
  Buffer head;  // the first bytes of the value
  LeaseId lease{};
  ShardTime timer = 0;            // the stored expiry, even if it has passed; 0: none
  uint64_t expired_revision = 0;  // of a record that has expired but is not swept yet

  ByteView value() const { return head.view(); }
};

// On the group's loop. The arguments outlive it.
class UserKeys : public MachinePart {
 public:
  // Without `history`, it is only for reading.
  UserKeys(ApplyBatch* batch, const AppliedClock* clock, const AppliedTxns* txns,
           RecentChanges* changes, AppliedHistory* history = nullptr)
      : batch_(batch), clock_(clock), txns_(txns), changes_(changes), history_(history) {}

  // Reads at least `least` bytes of the value, and up to `most`. May return would_block, as
  // ApplyBatch::lookup() does.
  Status read(ByteView key, uint64_t least, uint64_t most, StoredKey* out);

  // Whether changes to the key are events. Then any write but a put must read it first.
  bool is_watched(std::string_view key) const { return history_ && history_->covers(key); }
  // Whether a put must read the key too, so that watchers learn of the expiry of the old value.
  bool put_must_read(std::string_view key) const { return clock_->now() != 0 && is_watched(key); }

  // These two may return would_block.
  Status read_lease(const LeaseId& id, std::optional<LeaseRecord>* out);
  Status read_lease_alive(const LeaseId& id, bool* alive);

  // See TxnTable::tracked_since.
  uint64_t tracked_since() const { return txns_->table().tracked_since; }
  // The revision of the last tracked erase in the key's bucket, or 0. May return would_block.
  Status read_last_erase(ByteView key, uint64_t* revision);

  // Replaces the key's record, or erases the key if there is none, and updates its timer.
  // `old_timer` is StoredKey::timer. A write that has not read the key passes 0; any timer then
  // stays until a sweep finds it outdated.
  void write(ByteView key, ShardTime old_timer, const std::optional<ValueRecord>& record);
  // The same without an event, for the records of versioned keyspaces. The command decides that and
  // not the key, because replicas do not know the feature level at which an entry was written.
  void write_unwatched(ByteView key, ShardTime old_timer, const std::optional<ValueRecord>& record);
  // As write(), for an entry that may write the key several times. A delete event has `revision`.
  void write_in_turn(ByteView key, ShardTime old_timer, const std::optional<ValueRecord>& record,
                     uint64_t revision);
  // Erases a key whose TTL or lease has ended.
  void expire(ByteView key, ShardTime timer);
  void erase_timer(ByteView key, ShardTime expires);
  // Call it before write() with StoredKey::lease. Otherwise the attachment stays, as a timer does.
  void detach(ByteView key, const LeaseId& lease);

  // Includes the time in soonest_expiry(), so that the leader sweeps from there.
  void recheck_timer(ShardTime expires);

  void invalidate() {}  // it caches nothing across batches
  void batch_begins() { soonest_expiry_ = 0; }
  void entry_begins(uint64_t revision) {
    position_ = erase_revision_ = revision;
    previous_.clear();
  }
  // Of the keys written in this batch; 0: none has a TTL.
  ShardTime soonest_expiry() const { return soonest_expiry_; }

 private:
  // What this entry has read of a watched key.
  struct Previous {
    uint64_t revision = 0;  // 0: it is missing or has expired
    bool expired = false;
  };

  ByteView engine_key(ByteView key);
  ByteView erase(ByteView key);
  void store(ByteView key, ShardTime old_timer, const std::optional<ValueRecord>& record,
             bool is_event);
  void record_write(ByteView key, const std::optional<ValueRecord>& record);
  void record_removal(KvEventType type, ByteView key, uint64_t revision);

  ApplyBatch* const batch_;
  const AppliedClock* const clock_;
  const AppliedTxns* const txns_;
  RecentChanges* const changes_;
  AppliedHistory* const history_;
  std::map<std::string, Previous, std::less<>> previous_;
  uint64_t position_ = 0;
  uint64_t erase_revision_ = 0;  // of delete events
  ShardTime soonest_expiry_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_USER_KEYS_H_
