// The leases of a keyspace. Each is an ordinary lease in the keyspace's shard, and has an *alias*:
// a key that maps the client's 64-bit id to the lease, is attached to it, and so ends with it.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_LEASES_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_LEASES_H_

#include <cstdint>

#include "shard/command_handlers.h"
#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

// kNoLease unless it exists and is alive.
Async<> find_live_lease(KeyspaceRun* run, const ApplyContext& context, int64_t alias, LeaseId* out);
// `code` says why it was not granted.
Async<> grant_lease(KeyspaceRun* run, const ApplyContext& context, const keyspace_op::Grant& grant,
                    uint64_t grace_ms, KvCode* code);
// Gives a live lease exactly its TTL.
Async<> restart_lease(KeyspaceRun* run, const ApplyContext& context, const LeaseId& id);
// The command's grant, keep-alive, inspection or revoke.
Async<> run_lease_verb(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result);
// Live.
Async<> list_leases(KeyspaceRun* run);
// For a keep_alive that contains others. It adds their results.
Async<> renew_leases(KeyspaceRun* run, const ApplyContext& context);
// Runs kListLeaseKeys.
Async<> list_lease_keys(KeyspaceRun* run);
Async<> count_shard_leases(KeyspaceRun* run, uint64_t* count);
// Refuses with kForbidden if a key of the lease is outside the command's KeyspaceLimits.
Async<> require_lease_scope(KeyspaceRun* run, const LeaseId& id);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_LEASES_H_
