// Reads the control state from this node's replica, and its revision from the control group.
#ifndef GREY_SERVICE_KV_CONTROL_READER_H_
#define GREY_SERVICE_KV_CONTROL_READER_H_

#include "grey/storage.h"
#include "layout/control_state.h"
#include "request/router.h"

namespace grey::kv {

// Retries temporary failures until the scope stops. The revision is 0 if there is no state yet, as
// in a new cluster or on a node that has yet to fetch it.
Async<Status> read_stored_control_state(Scope* scope, Storage* storage, ControlState* out);

struct ControlRevision {
  KvCode code;
  uint64_t revision;  // 0 while there is no control state
};

// A linearizable read, on the router's loop.
Async<ControlRevision> read_control_revision(Router* router, uint64_t timeout_ns);

// Whether such a read shows that the router's topology is the newest. False at shutdown.
Async<bool> has_newest_topology(Router* router, uint64_t timeout_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_READER_H_
