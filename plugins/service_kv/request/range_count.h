// One step of a count. Each shard counts its own keys, and returns only the number.
//
// A client continues from a single key, so all shards must stop at the same one. A pilot shard
// chooses it by counting a fixed number of keys. The others count up to that key, with twice the
// pilot's limits. If one of them stops earlier, the step ends there, and the shards that may have
// passed that key count again.
#ifndef GREY_SERVICE_KV_REQUEST_RANGE_COUNT_H_
#define GREY_SERVICE_KV_REQUEST_RANGE_COUNT_H_

#include "grey/kv_ranges.h"
#include "request/router.h"

namespace grey::kv {

// As KvRanges::count, on the router's loop.
void count_range(Router* router, const KvRangeRequest& request, KvDemand* demand,
                 KvCountDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_RANGE_COUNT_H_
