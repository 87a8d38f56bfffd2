// The methods of the Lock and Election services. They use only the operations and watches that a
// client could, with the client's permissions.
#ifndef GREY_PLUGINS_API_ETCD_LOCKS_LOCK_CALLS_H_
#define GREY_PLUGINS_API_ETCD_LOCKS_LOCK_CALLS_H_

#include "calls/rpc_call.h"

namespace grey::etcd {

// acquire_call.cc
extern const MakeCall kMakeLock;
extern const MakeCall kMakeCampaign;
// observe_call.cc
extern const MakeCall kMakeObserve;
// owner_calls.cc
extern const MakeCall kMakeUnlock;
extern const MakeCall kMakeProclaim;
extern const MakeCall kMakeResign;
extern const MakeCall kMakeLeader;

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_LOCKS_LOCK_CALLS_H_
