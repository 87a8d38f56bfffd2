// Lets a linearizable read pass the exclusive locks on its keys without waiting for a coordinator.
//
// It asks each lock's home shard for the decision, and resolves the committed ones. The read must
// then get a new read index, because "no decision" can also mean "resolved and forgotten". A lock
// that is still there was undecided, and a newer one was taken after the read began, so in both
// cases the stored value was current at some point during the read.
#ifndef GREY_SERVICE_KV_LOCK_SETTLER_H_
#define GREY_SERVICE_KV_LOCK_SETTLER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "request/route_host.h"

namespace grey::kv {

// Transactions by the group of their home.
using LocksByHome = std::map<uint32_t, std::set<TxnId>>;

// `done` gets ok, or kLockUndecided and the group that did not respond. It is called once, later.
void settle_locks(RouteHost* host, uint32_t group, const LocksByHome& locks, uint64_t deadline_ns,
                  std::function<void(KvCode, uint32_t group)> done);

// The home's response to an operation of kind `decisions`. Empty if the request is malformed.
Buffer look_up_decisions(const TxnTable& table, ByteView request);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LOCK_SETTLER_H_
