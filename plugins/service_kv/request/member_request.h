// Recognizes a transaction on its way to a combiner. It is routed like a write to the combiner's
// shard, but never enters that shard's log.
#ifndef GREY_SERVICE_KV_REQUEST_MEMBER_REQUEST_H_
#define GREY_SERVICE_KV_REQUEST_MEMBER_REQUEST_H_

#include "request/operation.h"
#include "shard/txn_steps.h"

namespace grey::kv {

inline bool is_for_combiner(const Operation& operation) {
  return operation.kind == OperationKind::txn_step && is_member_request(operation.payload.view());
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_MEMBER_REQUEST_H_
