// Reads a page of a keyspace's change log for its watches.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_CHANGE_READ_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_CHANGE_READ_H_

#include <cstdint>

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

// A flag of kReadChanges: it also returns compacted changes that have not been erased yet. Release
// 0.3.0 ignores it.
inline constexpr uint32_t kReadsCompacted = 32;

// The run is live, and has loaded the state of an active keyspace.
Async<> read_changes(KeyspaceRun* run, KvVersionedResult* result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_CHANGE_READ_H_
