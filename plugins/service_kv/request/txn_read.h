// One shard's share of a transaction that only reads, served without a log entry.
//
// The first round reads the keys. Unless one shard has them all, a second round then checks that
// none has changed, which shows that all values were current between the rounds.
#ifndef GREY_SERVICE_KV_TXN_READ_H_
#define GREY_SERVICE_KV_TXN_READ_H_

#include <cstdint>
#include <functional>

#include "request/shard_replica.h"
#include "shard/txn_steps.h"

namespace grey::kv {

struct TxnReadRequest {
  Txn program;
  uint32_t result_bytes = kMaxResultBytes;
  // The second round, with what the first has replied.
  bool validates = false;
  uint64_t position = 0;
  ShardTime valid_until = 0;
};

Buffer encode_txn_read(const TxnReadRequest& request);
// The program borrows the bytes.
bool decode_txn_read(ByteView bytes, TxnReadRequest* out);

// Serves an operation of kind txn_read from a replica that knows its clock and locks, and leaves
// the reply in it. `done` is called once, possibly inside the call. The status is `cancelled` if
// the replica has gone.
void serve_txn_read(RouteHost* host, ShardReplica* replica, Operation* operation,
                    std::function<void(Status)> done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_READ_H_
