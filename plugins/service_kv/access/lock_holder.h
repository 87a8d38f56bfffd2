// Finds the identity that holds a client lock: the owner of the lease of its oldest key.
#ifndef GREY_SERVICE_KV_ACCESS_LOCK_HOLDER_H_
#define GREY_SERVICE_KV_ACCESS_LOCK_HOLDER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "request/router.h"

namespace grey::kv {

// `prefix` is that of the lock's keys, and contains their hash tag. Returns an empty string if the
// lock is free, and nothing if a shard cannot be read. On the router's loop.
Async<std::optional<std::string>> find_lock_holder(Router* router, std::string prefix,
                                                   uint64_t deadline_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_LOCK_HOLDER_H_
