// Submits a call's request to the service. It counts writes for the metrics, and repeats a stale
// read with a quorum if its revision is lower than one that the endpoint has reported before.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_TRACKED_REQUEST_H_
#define GREY_PLUGINS_API_ETCD_CALLS_TRACKED_REQUEST_H_

#include "calls/rpc_call.h"

namespace grey::etcd {

// As KvVersioned::submit(). `done` must keep the call and its setting alive.
void submit_tracked(const RpcCall& call, const CallSetting& setting,
                    const KvVersionedRequest& request, KvVersionedDone* done);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_TRACKED_REQUEST_H_
