// The semantics of the split command in a parent, and the dispatch of a child's verbs.
#ifndef GREY_SERVICE_KV_SHARD_SPLIT_HANDLER_H_
#define GREY_SERVICE_KV_SHARD_SPLIT_HANDLER_H_

#include "shard/command_handlers.h"

namespace grey::kv {

// The entry must be the last of its batch.
Status apply_split(const ApplyContext& context);

// Whether the seal keeps the entry from having any effect, even on the shard's upkeep.
bool is_stopped_by_seal(const Handover& handover, ByteView command);

// The outcome of an entry that the seal has stopped. A child that has become a parent still tells
// its own parent that it is complete.
EntryOutcome outcome_behind_seal(const Intake& intake, ByteView command);

// After each entry. Ends an attempt whose journal was dropped.
void check_split_journal(AppliedTxns* txns, const AppliedJournal& journal);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_SPLIT_HANDLER_H_
