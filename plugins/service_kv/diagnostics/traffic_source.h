// Collects this node's request counts from its metrics, and the load and samples of all loops.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_TRAFFIC_SOURCE_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_TRAFFIC_SOURCE_H_

#include "diagnostics/node_facts.h"
#include "request/router_shared.h"
#include "runtime/async.h"
#include "sampling/request_sampler.h"

namespace grey::kv {

// On loop 0. Waits for every loop, however long that takes. `samplers` has one per loop.
Async<NodeFacts> collect_traffic(RouterShared* shared, const std::vector<RequestSampler>* samplers);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_TRAFFIC_SOURCE_H_
