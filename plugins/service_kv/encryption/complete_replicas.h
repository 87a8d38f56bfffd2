// Whether a node has all the data that it should have, so that no missing file can matter.
#ifndef GREY_SERVICE_KV_ENCRYPTION_COMPLETE_REPLICAS_H_
#define GREY_SERVICE_KV_ENCRYPTION_COMPLETE_REPLICAS_H_

#include "runtime/async.h"

namespace grey::kv {

class Gatherer;

// False if a replica that this node has or should have is not open, has failed or is being rebuilt,
// or if that is unknown.
Async<bool> has_complete_replicas(Gatherer* gatherer);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_COMPLETE_REPLICAS_H_
