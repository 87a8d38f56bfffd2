// Recognizes the keys of leases and locks for kv export and kv import.
//
// Reads do not name a key's lease. But they report the lease's whole TTL, which never changes,
// whereas a key's own TTL counts down.
#ifndef GREY_CLI_IMPORT_LEASED_KEYS_H_
#define GREY_CLI_IMPORT_LEASED_KEYS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api.h"

namespace greyctl {

// Whether a lease can have this TTL.
bool is_lease_ttl(uint64_t ttl_ms);

// Whether it is a contender's key of a lock or an election: lock/{NAME}/LEASE, with a TTL.
bool is_lock_key(std::string_view key, uint64_t ttl_ms);

// The TTL that each key reports now. It is 0 for a key that is missing, has no TTL or may not be
// read. Retries transient errors, and then throws Failure.
std::vector<uint64_t> read_ttls(Api& api, const std::vector<std::string>& keys);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_LEASED_KEYS_H_
