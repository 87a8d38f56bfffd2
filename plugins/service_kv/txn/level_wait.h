// Holds back requests that need a feature level while the cluster is activating it.
#ifndef GREY_SERVICE_KV_LEVEL_WAIT_H_
#define GREY_SERVICE_KV_LEVEL_WAIT_H_

#include <cstdint>

#include "request/router.h"

namespace grey::kv {

// The active level, or the one that is being activated. 0: not known yet.
uint32_t expected_level(const ControlState& control);
// False if the cluster stays below level 3 until the operator finalizes it.
bool expects_txn_level(const ControlState& control);

// Returns ok once the level is active, and otherwise the response, possibly without suspending.
// `too_low` is the message for a cluster that is not activating the level.
Async<Refusal> wait_for_level(Router* router, uint32_t level, uint64_t deadline_ns,
                              const char* too_low);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEVEL_WAIT_H_
