// Finds the timers that are due, and the keys of the leases that have ended.
#ifndef GREY_SERVICE_KV_DUE_SCAN_H_
#define GREY_SERVICE_KV_DUE_SCAN_H_

#include <functional>
#include <vector>

#include "shard/applied_txns.h"
#include "shard/engine_calls.h"
#include "shard/shard_clock.h"

namespace grey::kv {

// `next`: when the first key that is not in `due` expires; 0: there is none.
using DueDone = std::function<void(Status, std::vector<DueKey> due, ShardTime next)>;

// Reports the first timers from `from` to `now`, both inclusive, unless `engine` is closed first.
// It omits what locks keep from being swept; releasing them reports the timer again. Timers after
// `applied`, the time in the log, are never omitted, because the sweep must move the clock past
// them.
void scan_due_keys(EngineCalls* engine, AppliedTxns* txns, ShardTime from, ShardTime applied,
                   ShardTime now, DueDone done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DUE_SCAN_H_
