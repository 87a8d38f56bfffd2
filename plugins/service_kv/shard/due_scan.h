// Finds the timers that are due, and the keys of the leases that have ended.
#ifndef GREY_SERVICE_KV_DUE_SCAN_H_
#define GREY_SERVICE_KV_DUE_SCAN_H_

#include <functional>
#include <vector>

#include "shard/engine_calls.h"
#include "shard/shard_clock.h"

namespace grey::kv {

// `next`: when the first key that is not in `due` expires; 0: there is none.
using DueDone = std::function<void(Status, std::vector<DueKey> due, ShardTime next)>;

// Reports the first timers from `from` to `now`, both inclusive, unless `engine` is closed first.
void scan_due_keys(EngineCalls* engine, ShardTime from, ShardTime now, DueDone done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DUE_SCAN_H_
