// The methods of the KV service.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_KV_CALLS_H_
#define GREY_PLUGINS_API_ETCD_CALLS_KV_CALLS_H_

#include "calls/rpc_call.h"

namespace grey::etcd {

extern const MakeCall kMakePut;
extern const MakeCall kMakeDeleteRange;
extern const MakeCall kMakeTxn;
extern const MakeCall kMakeCompact;

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_KV_CALLS_H_
