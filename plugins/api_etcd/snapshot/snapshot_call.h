// Maintenance/Snapshot: streams the keyspace at one revision, as fast as the client reads it.
#ifndef GREY_PLUGINS_API_ETCD_SNAPSHOT_SNAPSHOT_CALL_H_
#define GREY_PLUGINS_API_ETCD_SNAPSHOT_SNAPSHOT_CALL_H_

#include "calls/rpc_call.h"

namespace grey::etcd {

extern const MakeCall kMakeSnapshot;

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_SNAPSHOT_SNAPSHOT_CALL_H_
