// A shard's steps in a commit that several transactions share (docs/formats/transactions.md,
// "Shared commits").
#ifndef GREY_SERVICE_KV_SHARD_BATCH_STEPS_H_
#define GREY_SERVICE_KV_SHARD_BATCH_STEPS_H_

#include <cstdint>
#include <vector>

#include "shard/command_handlers.h"
#include "shard/txn_steps.h"

namespace grey::kv {

// A hold returns no larger value.
inline constexpr uint64_t kMaxHeldValueBytes = 8 << 10;

// The reply to a hold.
struct HeldState {
  uint64_t revision = 0;
  ShardTime time = 0;
  uint64_t lag_ms = 0;          // since an entry last advanced `time`
  std::vector<StoredKey> keys;  // in key order; `head` is the whole value, or empty
  std::vector<bool> fresh;      // for each session of the hold
};

[[nodiscard]] bool decode_held_state(ByteView bytes, HeldState* out);

// No lock forbids the part's keys.
Status apply_hold(const ApplyContext& context, const TxnPart& part);
Status apply_stage(const ApplyContext& context, const TxnPart& part);

// For a resolve, after its other reads: stores the sessions of the batches that it commits.
Status remember_members(const ApplyContext& context, const TxnList& list);
// Writes a committed batch, with one change set for each member.
void write_members(const ApplyContext& context, const Lock& lock,
                   const std::vector<KeyWrite>& writes);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_BATCH_STEPS_H_
