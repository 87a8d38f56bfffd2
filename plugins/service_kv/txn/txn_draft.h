// Validates a client's transaction and converts it to the form that the log has.
#ifndef GREY_SERVICE_KV_TXN_DRAFT_H_
#define GREY_SERVICE_KV_TXN_DRAFT_H_

#include <cstdint>
#include <vector>

#include "grey/kv_txn.h"
#include "request/router.h"
#include "shard/txn.h"

namespace grey::kv {

// Whether the feature level allows the kKvWatchFlags of grey/kv_batching.h.
bool accepts_watch_flags(const Router& router);

// It borrows the request's keys and values.
class TxnDraft {
 public:
  TxnDraft(const RouterShared* shared, const Router& router)
      : shared_(shared),
        router_(&router),
        of_time_(router.refusal_of_time()),
        has_watch_flags_(accepts_watch_flags(router)) {}

  // Returns the first reason to refuse it, or ok.
  Refusal take(const KvTxnRequest& request);
  // Call it after the session's fingerprint is taken, which must not depend on the feature level.
  void allow_blind_puts();
  const Txn& txn() const { return txn_; }
  uint64_t bytes() const { return bytes_; }  // of keys and values
  bool may_lock() const { return may_lock_; }

 private:
  void take(const KvTxnOperation* operations, uint32_t count, std::vector<TxnOperation>* out);
  ByteView take(ByteView key, ByteView value);
  void check(const TxnOperation& operation);
  void check_lease(const TxnOperation& operation, bool writes);
  void refuse(KvCode code, const char* message);

  const RouterShared* shared_;
  const Router* router_;
  const Refusal of_time_;
  const bool has_watch_flags_;
  bool may_lock_ = true;
  Txn txn_;
  uint64_t most_rewritten_ = 0;  // of one value, by an append or a touch
  uint64_t bytes_ = 0;
  Refusal refusal_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_DRAFT_H_
