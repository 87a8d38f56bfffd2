// The semantics of the sweep command: it deletes expired keys, and advances leases that are due.
#ifndef GREY_SERVICE_KV_SWEEP_HANDLER_H_
#define GREY_SERVICE_KV_SWEEP_HANDLER_H_

#include "shard/command_handlers.h"

namespace grey::kv {

// The outcome's revision is the number of erased keys.
Status apply_sweep(const ApplyContext& context);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SWEEP_HANDLER_H_
