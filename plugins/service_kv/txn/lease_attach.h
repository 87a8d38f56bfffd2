// Prepares shards for the keys that a transaction attaches to leases.
//
// A shard gets a pending reference to the lease, the home notes the shard, and only then does the
// reference take keys. A revoke therefore finds every shard that has or can get keys.
#ifndef GREY_SERVICE_KV_LEASE_ATTACH_H_
#define GREY_SERVICE_KV_LEASE_ATTACH_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "grey/common/client_identity.h"
#include "request/router.h"
#include "shard/txn.h"
#include "txn/txn_plan.h"

namespace grey::kv {

inline constexpr char kLeaseEndedMessage[] =
    "the lease has expired, was revoked or never existed; nothing was written";

// Returns why the client may not use a lease of this owner, if it may not.
using OwnerCheck = std::function<std::optional<Denial>(std::string_view owner)>;

// Returns `ok`, or the response to a transaction that wrote nothing.
// That is condition_failed only if a lease has ended and nothing else is wrong.
// After kMoved, the transaction must be planned and attached again.
Async<Denial> attach_leases(Router* router, const TxnPlan& plan, const OwnerCheck& check,
                            uint64_t deadline_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_ATTACH_H_
