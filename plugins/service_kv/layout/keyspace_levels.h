// The feature levels of versioned keyspaces.
#ifndef GREY_SERVICE_KV_LAYOUT_KEYSPACE_LEVELS_H_
#define GREY_SERVICE_KV_LAYOUT_KEYSPACE_LEVELS_H_

#include <cstdint>

namespace grey::kv {

inline constexpr uint32_t kKeyspaceLevel = 4;
// Their writes declare an allowance, a limit of the history and the keys that a lease may have.
inline constexpr uint32_t kKeyspaceLimitsLevel = 5;
// Short revisions, watches that outlast automatic compactions, larger values and longer leases.
inline constexpr uint32_t kKeyspaceExtensionsLevel = 6;

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_KEYSPACE_LEVELS_H_
