// The only way from a client to the keys. Each function declares a request for admission.h,
// and passes it on.
#ifndef GREY_SERVICE_KV_KEY_REQUESTS_H_
#define GREY_SERVICE_KV_KEY_REQUESTS_H_

#include "access/client_context.h"
#include "grey/kv_folders.h"
#include "grey/kv_ranges.h"
#include "grey/kv_transactions.h"

namespace grey::kv {

// As the methods of KvService, KvRanges, KvFolders, KvTxns and KvTransactions.
void submit_key_request(ClientContext* client, const KvRequest& request, KvDone* done);
void submit_range_request(ClientContext* client, const KvRangeRequest& request, KvRangeDone* done,
                          KvDemand* demand = nullptr, const KvFolderLevel& level = {});
void submit_count_request(ClientContext* client, const KvRangeRequest& request, KvCountDone* done,
                          KvDemand* demand);
void submit_txn_request(ClientContext* client, const KvTxnRequest& request, KvTxnDone* done);
void submit_txn_request(ClientContext* client, const KvTxnRequest& request,
                        const KvTxnOptions& options, KvTransactionDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_KEY_REQUESTS_H_
