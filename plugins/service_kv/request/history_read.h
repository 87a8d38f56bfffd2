// Serves a shard's events from its leader's history. They are committed, so no read index is
// needed, and a quiescent shard stays quiescent.
#ifndef GREY_SERVICE_KV_HISTORY_READ_H_
#define GREY_SERVICE_KV_HISTORY_READ_H_

#include <functional>

#include "request/shard_replica.h"
#include "request/watch_message.h"

namespace grey::kv {

// The reply is left in the operation. `cancelled`: the replica or its data have changed, so the
// operation must be routed again.
using WatchReadDone = std::function<void(Status)>;

// For an operation of kind watch_changes. Returns false, without calling `done`, while there is
// nothing to reply yet. Otherwise `done` is called once, possibly inside the call.
bool serve_watch_changes(RouteHost* host, ShardReplica* replica, Operation* operation,
                         const WatchReadDone& done);

// For an operation of kind watch_start, after its read index.
Status serve_watch_start(RouteHost* host, ShardReplica* replica, Operation* operation);

// Adds the age of Operation::current_at_ns to the page, and makes it the operation's reply.
Status reply_with_page(RouteHost* host, const ShardReplica& replica, Operation* operation,
                       WatchPage page);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HISTORY_READ_H_
