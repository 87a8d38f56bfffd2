// The supported methods of the Cluster, Maintenance and Auth services.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_CLUSTER_CALLS_H_
#define GREY_PLUGINS_API_ETCD_CALLS_CLUSTER_CALLS_H_

#include "calls/rpc_call.h"

namespace grey::etcd {

extern const MakeCall kMakeMemberList;
extern const MakeCall kMakeStatus;
extern const MakeCall kMakeAlarm;
extern const MakeCall kMakeDefragment;
extern const MakeCall kMakeAuthenticate;
extern const MakeCall kMakeAuthStatus;

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_CLUSTER_CALLS_H_
