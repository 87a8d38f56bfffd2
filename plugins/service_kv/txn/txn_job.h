// A client's transaction: validates it, chooses how to run it, and reports the result.
#ifndef GREY_SERVICE_KV_TXN_JOB_H_
#define GREY_SERVICE_KV_TXN_JOB_H_

#include "grey/kv_transactions.h"
#include "txn/coordinator.h"
#include "txn/lease_attach.h"

namespace grey::kv {

// As KvTransactions::submit(). `check` is needed only if an operation has a lease, and
// `account` may be null. A transaction that is `over_quota` gets kQuotaExceeded, unless its
// session has an earlier outcome.
void start_txn(RouterShared* shared, Router* router, const KvTxnRequest& request,
               const KvTxnOptions& options, OwnerCheck check, MemoryAccount* account,
               bool over_quota, KvTransactionDone* done);

// Calls `done` with the answer, before it returns.
void deliver_txn_answer(const TxnAnswer& answer, KvTransactionDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_JOB_H_
