// Decides at a shard's leader whether a write may be proposed, given the locks that are held and
// those that proposed entries will take.
//
// A write that holds no locks elsewhere waits for its keys. One that does waits only for younger
// transactions and is refused by older ones (wait-die), so there is no deadlock, and a
// transaction that keeps its age over its attempts is eventually the oldest.
//
// A transaction that could share a commit is also refused by a batch or a queue, so that it turns
// to a combiner.
#ifndef GREY_SERVICE_KV_LOCK_QUEUE_H_
#define GREY_SERVICE_KV_LOCK_QUEUE_H_

#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "request/operation.h"
#include "shard/txn_table.h"

namespace grey::kv {

enum class LockAdmission { proceed, wait, refuse };

// On the group's loop.
class LockQueue {
 public:
  // `current_age` gives the age of a transaction that would start now.
  explicit LockQueue(std::function<uint64_t()> current_age)
      : current_age_(std::move(current_age)) {}

  // With `wait`, the write is registered as a waiter until leave().
  LockAdmission admit(Operation* operation, const TxnTable& table, uint64_t now_ns);
  // Follows `proceed`. Registers what the entry locks or releases, until leave().
  void proposed(Operation* operation);
  // The write is tried again, its proposal is resolved, or it has ended.
  void leave(Operation* operation) {
    if (operation->claims()) unregister(operation->claims());
  }

  // Whether a write has met this lock.
  bool is_contended(const TxnId& id) const { return contended_.contains(id); }
  void forget_released(const TxnTable& table);

 private:
  LockAdmission check(const WriteClaims& claims, const TxnTable& table);
  bool is_blocked(const WriteClaims& claims, const TxnTable& table) const;
  void unregister(WriteClaims* claims);

  const std::function<uint64_t()> current_age_;
  ClaimIndex<WriteClaims> proposed_;
  ClaimIndex<WriteClaims> waiting_;
  // Their resolve is in the log, so later entries will find the keys free.
  std::multiset<TxnId> resolving_;
  std::set<TxnId> contended_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LOCK_QUEUE_H_
