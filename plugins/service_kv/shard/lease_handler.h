// The semantics of the lease command.
#ifndef GREY_SERVICE_KV_LEASE_HANDLER_H_
#define GREY_SERVICE_KV_LEASE_HANDLER_H_

#include "shard/command_handlers.h"

namespace grey::kv {

Status apply_leases(const ApplyContext& context);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_HANDLER_H_
