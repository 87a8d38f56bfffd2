// Reads a page of a keyspace's change log for its watches.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_CHANGE_READ_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_CHANGE_READ_H_

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

// The run is live, and has loaded the state of an active keyspace.
Async<> read_changes(KeyspaceRun* run, KvVersionedResult* result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_CHANGE_READ_H_
