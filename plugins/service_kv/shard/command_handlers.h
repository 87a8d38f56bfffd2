// The semantics of each command type. A handler looks up everything it needs before it changes a
// key, because after would_block its entry is applied again from the start.
#ifndef GREY_SERVICE_KV_COMMAND_HANDLERS_H_
#define GREY_SERVICE_KV_COMMAND_HANDLERS_H_

#include <cstdint>
#include <vector>

#include "shard/applied_clock.h"
#include "shard/applied_journal.h"
#include "shard/revision.h"
#include "shard/sessions.h"
#include "shard/transit_memory.h"
#include "shard/user_keys.h"

namespace grey::kv {

class AppliedKeyspaces;

struct ApplyContext {
  const CommittedEntry* entry;
  EntryOutcome* outcome;
  UserKeys* keys;
  Sessions* sessions;
  AppliedClock* clock;
  AppliedTxns* txns;
  AppliedHistory* history;
  AppliedJournal* journal;
  AppliedKeyspaces* keyspaces;
  ApplyBatch* batch;
  TransitMemory* result_memory;  // null: transaction results are not limited

  ByteView command() const { return view_of(entry->payload); }
  uint64_t revision() const {
    return revision_at(entry->term, entry->index) + txns->table().revision_offset;
  }
  void advance_clock(ShardTime stamp) const { clock->advance(stamp, entry->timestamp_ms); }
};

// Applies an entry that has a payload.
Status apply_command(const ApplyContext& context);

// The user keys that applying a command will probably read. They point into `payload`.
std::vector<ByteView> keys_read_by(ByteView payload, const UserKeys& keys);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_COMMAND_HANDLERS_H_
