// The methods of the Lease service.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_LEASE_CALLS_H_
#define GREY_PLUGINS_API_ETCD_CALLS_LEASE_CALLS_H_

#include "calls/rpc_call.h"

namespace grey::etcd {

extern const MakeCall kMakeLeaseGrant;
extern const MakeCall kMakeLeaseRevoke;
extern const MakeCall kMakeLeaseKeepAlive;
extern const MakeCall kMakeLeaseTimeToLive;
extern const MakeCall kMakeLeaseLeases;

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_LEASE_CALLS_H_
