// Builds the first state of a split's children from this node's replica of the parent
// (docs/architecture.md, "Splits").
//
// All replicas read the parent at the same log entry, so their children are equal. A fork may give
// up at any time: the node then opens its children empty, and they get a snapshot.
#ifndef GREY_SERVICE_KV_SPLIT_FORK_FORK_JOB_H_
#define GREY_SERVICE_KV_SPLIT_FORK_FORK_JOB_H_

#include "request/router.h"

namespace grey::kv {

// For RouterShared::start_forks. Also releases the views that no fork will read.
void start_forks(RouterShared* shared, Router* router);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_FORK_FORK_JOB_H_
