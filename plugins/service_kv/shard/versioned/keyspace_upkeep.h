// The commands that create, import, compact and delete a keyspace.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_UPKEEP_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_UPKEEP_H_

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

// For `compact` and the service's own verbs that write. It checks the keyspace's phase.
Async run_upkeep_verb(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_UPKEEP_H_
