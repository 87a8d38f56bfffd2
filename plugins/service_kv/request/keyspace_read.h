// Serves the reads and polls of versioned keyspaces from this node's replica.
#ifndef GREY_SERVICE_KV_REQUEST_KEYSPACE_READ_H_
#define GREY_SERVICE_KV_REQUEST_KEYSPACE_READ_H_

#include <functional>

#include "request/operation.h"
#include "request/shard_replica.h"
#include "shard/versioned/keyspace_command.h"

namespace grey::kv {

OperationKind kind_of(const KeyspaceCommandHead& head);

// Whether a keyspace read asks for a single key.
bool is_keyspace_get(const Operation& operation);

// Whether the poll may have events, or has waited long enough.
bool is_keyspace_poll_due(RouteHost* host, ShardReplica* replica, Operation* operation);

// Calls `done` once, possibly before it returns. With ok, the operation has its reply, and the
// leader as its revision, or its withheld size, or neither if it is a poll that should keep
// waiting. would_block: it must wait in the FetchQueue. cancelled: the replica cannot serve it now.
void serve_keyspace_read(RouteHost* host, ShardReplica* replica, Operation* operation,
                         std::function<void(Status)> done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_KEYSPACE_READ_H_
