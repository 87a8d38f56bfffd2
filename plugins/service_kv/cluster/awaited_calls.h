// Calls with callbacks that several of the cluster's jobs await. On loop 0.
#ifndef GREY_SERVICE_KV_CLUSTER_AWAITED_CALLS_H_
#define GREY_SERVICE_KV_CLUSTER_AWAITED_CALLS_H_

#include <functional>
#include <optional>
#include <string>

#include "control/membership.h"
#include "grey/host.h"
#include "runtime/scope.h"

namespace grey::kv {

struct ProbeResult {
  std::optional<Newcomer> node;
  std::string error;  // if there is no node
};

// Asks who is at the address. Takes up to 5 s, even at shutdown.
Async<ProbeResult> probe_address(Host* host, std::string address);

// Starts a transfer of leadership on `target`. It may never complete, so it is abandoned, with the
// result `cancelled`, at the deadline or when the scope stops. `start` must own what it refers to.
Async<Status> await_handover(Scope* scope, Loop* target, std::function<void(Completion*)> start,
                             uint64_t deadline_ns = kNoDeadline);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_AWAITED_CALLS_H_
