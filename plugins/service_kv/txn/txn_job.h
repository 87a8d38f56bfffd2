// A client's transaction: validates it, chooses how to run it, and reports the result.
#ifndef GREY_SERVICE_KV_TXN_JOB_H_
#define GREY_SERVICE_KV_TXN_JOB_H_

#include <cstdint>
#include <memory>

#include "grey/kv_transactions.h"
#include "txn/coordinator.h"
#include "txn/lease_attach.h"

namespace grey::kv {

// Deletes itself after its one response. On the loop of its router.
class TxnJob {
 public:
  // As KvTransactions::submit(). `check` is needed only if an operation has a lease, and
  // `account` may be null. A transaction that is `over_quota` gets kQuotaExceeded, unless its
  // session has an earlier outcome.
  static void start(RouterShared* shared, Router* router, const KvTxnRequest& request,
                    const KvTxnOptions& options, OwnerCheck check, MemoryAccount* account,
                    bool over_quota, KvTransactionDone* done);

 private:
  TxnJob(Router* router, const Txn& txn, KvTransactionDone* done);
  ~TxnJob();

  void run_with_memory();
  void run();
  bool attaches_leases();
  bool fits_older_levels() const;
  void run_as_plain_entry();
  void run_without_log();
  void coordinate();
  void plan_again();
  void respond(TxnAnswer answer);

  Router* const router_;
  KvTransactionDone* const done_;
  std::unique_ptr<const TxnPlan> plan_;
  RequestSteps steps_{router_->own_loop()->now_ns()};
  ResultMemory memory_;
  TxnSettings settings_;
  OwnerCheck owner_check_;
  bool may_lock_ = true;   // see kKvWithoutLocks
  bool in_doubt_ = false;  // an attempt may have been applied before its shard split
};

// Calls `done` with the answer, before it returns.
void deliver_txn_answer(const TxnAnswer& answer, KvTransactionDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_JOB_H_
