// The commands that create, import, compact and delete a keyspace.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_UPKEEP_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_UPKEEP_H_

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

// Each step that begins an import raises the compaction revision, and so does lost history. An
// import verb with this as its `fence` is refused once that has changed, so a late or concurrent
// step cannot reach another import. 0 checks nothing, and neither does a command without limits.
constexpr int64_t import_fence(int64_t compacted) {
  return compacted + 1;
}

// For `compact` and the service's own verbs that write. It checks the keyspace's phase.
Async<> run_upkeep_verb(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_UPKEEP_H_
