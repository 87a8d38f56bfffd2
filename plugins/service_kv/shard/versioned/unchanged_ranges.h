// Lets a watch continue from a revision that Grey has compacted, if its range has not changed in
// the erased part of the history.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_UNCHANGED_RANGES_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_UNCHANGED_RANGES_H_

#include <cstdint>

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

// Updates the keyspace's ErasedDeletions at the end of an entry that has compacted, if at all, only
// by age or size. It never refuses.
Async<> record_erased_deletions(KeyspaceRun* run, KeyspaceWriter* writer, int64_t compacted_before);

// Runs kSkipUnchanged. The run is live, and has loaded the state of an active keyspace.
Async<> skip_unchanged(KeyspaceRun* run, KvVersionedResult* result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_UNCHANGED_RANGES_H_
