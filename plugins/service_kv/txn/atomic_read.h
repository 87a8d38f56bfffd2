// Runs a transaction that only reads, without log entries (request/txn_read.h).
#ifndef GREY_SERVICE_KV_ATOMIC_READ_H_
#define GREY_SERVICE_KV_ATOMIC_READ_H_

#include <optional>

#include "txn/coordinator.h"

namespace grey::kv {

// Without an answer, writes interfered with every attempt, or a shard does not track erases yet.
// Always suspends, and may extend the deadline.
Async<std::optional<TxnAnswer>> read_atomically(TxnJob* job);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ATOMIC_READ_H_
