// The lease requests of a keyspace that can take more than one command.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_LEASE_CALLS_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_LEASE_CALLS_H_

#include "versioned/keyspace_call.h"

namespace grey::kv {

class LeaseLimit;

// Both are jobs that respond like call_keyspace(), for a command with that verb.

// Sets the grant's limit.
Async<> grant_keyspace_lease(Router* router, LeaseLimit* limit, KeyspaceCall call,
                             KeyspaceDone done);
// From feature level 5 on, a read lists the lease's keys, because a log entry would delay writes.
Async<> inspect_keyspace_lease(Router* router, KeyspaceCall call, KeyspaceDone done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_LEASE_CALLS_H_
