// Why a group's route cannot serve or forward an operation yet.
#ifndef GREY_SERVICE_KV_REQUEST_WAIT_REASON_H_
#define GREY_SERVICE_KV_REQUEST_WAIT_REASON_H_

#include <cstdint>

namespace grey::kv {

enum class WaitReason : uint8_t {
  none,           // it is on its way or finished, and the caller must not touch it again
  expired,        // it is past its deadline, and the next tick ends it
  event,          // a poll has nothing to report
  leader,         // none is known, reachable or ready
  earlier_write,  // to the same key; see WriteOrder
  locks,          // see LockQueue
  backup,         // see WriteGate
  split,          // the parent is sealed, the child does not serve yet, or see SplitThrottle
  large_write,    // see LargeWriteGate
  clock,          // the shard's clock has not started, or lacks its feature level
  reply_backlog,  // earlier replies to the node that asked are still unsent
  metadata,       // the replica is loading its clock or its tables
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_WAIT_REASON_H_
