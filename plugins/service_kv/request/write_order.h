// Keeps pipelined writes to one key in submission order across leader changes and retries.
//
// Several writes to a key may be in flight at once, but only to one node: the link and that node's
// log preserve their order. Before the destination changes, or a write is retried, all attempts in
// flight must end. A write is never retried once a later one may have taken effect.
#ifndef GREY_SERVICE_KV_WRITE_ORDER_H_
#define GREY_SERVICE_KV_WRITE_ORDER_H_

#include <cstdint>
#include <unordered_map>

#include "request/operation.h"

namespace grey::kv {

// One per group, on its loop. Ignores everything but puts and deletes: transactions are unordered
// (grey/kv_txn.h), so the APIs wait for them.
class WriteOrder {
 public:
  // Registers a new operation and sets its `order_key`. False if it must queue behind an earlier
  // write that is not in flight.
  [[nodiscard]] bool add(Operation* operation);
  // The operation has its final result and is not in flight.
  void remove(const Operation& operation, KvCode result);

  // Whether sending the write to `node`, which may be this one, preserves the order.
  bool may_send(const Operation& operation, uint32_t node) const;
  void sent(const Operation& operation, uint32_t node);
  void attempt_ended(const Operation& operation);
  // The last attempt may have taken effect, and the write's session allows another one.
  void in_doubt(const Operation& operation);

  // Whether a later write may have taken effect, so that this one must fail instead of being sent.
  bool superseded(const Operation& operation) const;

 private:
  struct Key {
    uint32_t writes = 0;
    uint32_t in_flight = 0;
    uint32_t node = 0;  // has all writes in flight
    uint64_t term = 0;  // that they name; the node may refuse one term and accept the next
    // Values of Operation::sequence.
    uint64_t last_sent = 0;
    uint64_t last_effective = 0;
    uint64_t last_in_doubt = 0;
  };

  std::unordered_map<uint64_t, Key> keys_;  // by order key; never iterated
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WRITE_ORDER_H_
