// Evaluates the keyspace commands that write nothing.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_READS_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_READS_H_

#include "shard/versioned/count_cache.h"
#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

// For a live run.
Async<> run_keyspace_read(KeyspaceRun* run, CountCache* counts);

// Refuses the run unless its keyspace serves clients.
void require_active(KeyspaceRun* run);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_READS_H_
