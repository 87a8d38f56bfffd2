// A shard's clock (shard_clock.h) as of the entries that this replica has applied. It is stored in
// the batch that moves it, so restarts and snapshots preserve it.
#ifndef GREY_SERVICE_KV_APPLIED_CLOCK_H_
#define GREY_SERVICE_KV_APPLIED_CLOCK_H_

#include <cstdint>

#include "shard/apply_batch.h"
#include "shard/machine_observer.h"
#include "shard/machine_part.h"
#include "shard/shard_clock.h"

namespace grey::kv {

// On the group's loop. The arguments outlive it.
class AppliedClock final : public MachinePart, private Task {
 public:
  // `empty`: the partition has no data, so the clock is known to be 0.
  AppliedClock(EngineCalls* engine, ApplyBatch* batch, MachineObserver* observer, bool empty);

  // Reads the stored clock unless it is known. machine_changed() follows.
  void read();
  // The stored clock may differ from the cached one: discards that and reads again.
  void invalidate();
  void close() { retry_->cancel(); }

  // Until then, nothing with a TTL can be read.
  bool known() const { return known_; }
  // As of the last written batch.
  ShardTime stored() const { return stored_; }
  // An estimate for a key that has not expired; at least 1.
  uint64_t time_left_ms(ShardTime expires) const;

  // The rest is for applying entries. load() comes first and may return would_block.
  Status load();
  void advance(ShardTime stamp, uint64_t entry_timestamp_ms);
  // In the child of a split: continues at the time of its parent.
  void adopt(ShardTime time);
  ShardTime now() const { return now_; }
  bool has_expired(ShardTime expires) const { return expires != 0 && expires <= now_; }
  // 0 for no TTL.
  ShardTime expiry_of(uint64_t ttl_ms) const;
  // Adds the clock to the batch if it has moved.
  void save();
  void batch_written();
  void batch_begins() { moved_ = false; }

 private:
  struct Read;

  void read_ended(uint64_t number, Status status, ShardTime now);
  void set(ShardTime now);
  void run() noexcept override { read(); }

  EngineCalls* const engine_;
  ApplyBatch* const batch_;
  MachineObserver* const observer_;
  Ref<Timer> retry_;
  bool known_;
  ShardTime now_ = 0;   // as of the entry being applied
  bool moved_ = false;  // in this batch
  ShardTime stored_ = 0;
  uint64_t stored_at_ns_ = 0;
  uint64_t reads_ = 0;  // only the latest counts
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_APPLIED_CLOCK_H_
