// The semantics of the sweep command: it deletes expired keys, and advances leases that are due.
#ifndef GREY_SERVICE_KV_SWEEP_HANDLER_H_
#define GREY_SERVICE_KV_SWEEP_HANDLER_H_

#include <utility>
#include <vector>

#include "shard/command_handlers.h"

namespace grey::kv {

// The outcome's revision is the number of erased keys, and its value is for revoked_references().
Status apply_sweep(const ApplyContext& context);

// The groups that may still have keys of the revoked leases that a sweep has met.
std::vector<std::pair<uint32_t, LeaseId>> revoked_references(ByteView sweep_result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SWEEP_HANDLER_H_
