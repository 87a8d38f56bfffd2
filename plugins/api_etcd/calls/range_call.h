// The Range method. A list of any size is read in parts at one revision, and sent as the client
// takes it. A gRPC message begins with its length, so the parts that do not fit in memory are read
// twice: to measure them, and to send them.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_RANGE_CALL_H_
#define GREY_PLUGINS_API_ETCD_CALLS_RANGE_CALL_H_

#include "calls/rpc_call.h"

namespace grey::etcd {

extern const MakeCall kMakeRange;

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_RANGE_CALL_H_
