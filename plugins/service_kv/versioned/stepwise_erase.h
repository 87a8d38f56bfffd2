// Deletes a range that is too large for one log entry, in several revisions.
#ifndef GREY_SERVICE_KV_VERSIONED_STEPWISE_ERASE_H_
#define GREY_SERVICE_KV_VERSIONED_STEPWISE_ERASE_H_

#include "versioned/keyspace_call.h"

namespace grey::kv {

// As call_keyspace(), for a command of one erase. If that has kKvInParts and is too large, it
// continues in steps, also beyond the deadline. Keys that are written meanwhile stay.
void erase_keyspace_range(Router* router, const KeyspaceCall& call, KeyspaceDone done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_STEPWISE_ERASE_H_
