// Authorizes the use of leases and passes the requests on.
#ifndef GREY_SERVICE_KV_LEASE_REQUESTS_H_
#define GREY_SERVICE_KV_LEASE_REQUESTS_H_

#include "access/client_context.h"
#include "grey/kv_lease_sessions.h"
#include "grey/kv_leases.h"
#include "txn/lease_attach.h"

namespace grey::kv {

// Any client that may write a key may have leases.
inline constexpr KeyUse kLeaseUse{"", kWritesKey | kIsSampled, KeyExtent::any, {}, "lease"};

// As KvLeases::submit().
void submit_lease_request(ClientContext* client, const KvLeaseRequest& request,
                          const KvSession& session, KvLeaseDone* done);

// Empty if no operation has a lease.
OwnerCheck owner_check_for(ClientContext* client, const KvTxnRequest& request);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_REQUESTS_H_
