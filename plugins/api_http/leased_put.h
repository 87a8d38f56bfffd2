// A put that attaches its key to a lease. The service accepts leases only in transactions.
#ifndef GREY_PLUGINS_API_HTTP_LEASED_PUT_H_
#define GREY_PLUGINS_API_HTTP_LEASED_PUT_H_

#include "grey/kv_transactions.h"
#include "lease_id.h"

namespace grey::http {

inline constexpr char kConditionFailed[] = "the key does not meet the condition";

// As KvService::submit() for a put, with these differences. `txns` may be null. The message of
// condition_failed says whether the condition failed or the lease has ended. A condition that lists
// several revisions gets not_implemented. A repeated write of a session reports revision 0.
void submit_leased_put(KvTransactions* txns, Loop* loop, const KvRequest& put, const LeaseId& lease,
                       KvDone* done);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_LEASED_PUT_H_
