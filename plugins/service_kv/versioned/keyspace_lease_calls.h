// The lease requests of a keyspace that can take more than one command.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_LEASE_CALLS_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_LEASE_CALLS_H_

#include "versioned/keyspace_call.h"

namespace grey::kv {

class LeaseLimit;

// Both are as call_keyspace(), for a command with that verb.

// Sets the grant's limit.
void grant_keyspace_lease(Router* router, LeaseLimit* limit, KeyspaceCall call, KeyspaceDone done);
// From feature level 5 on, a read lists the lease's keys, because a log entry would delay writes.
void inspect_keyspace_lease(Router* router, const KeyspaceCall& call, KeyspaceDone done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_LEASE_CALLS_H_
