// Serves the actions leases/list and leases/keys: pages of the live leases, and of one's keys.
#ifndef GREY_SERVICE_KV_LEASE_LISTING_H_
#define GREY_SERVICE_KV_LEASE_LISTING_H_

#include "access/authorizer.h"
#include "admin/dispatcher.h"
#include "request/router_shared.h"

namespace grey::kv {

void add_lease_listing(RouterShared* shared, AccessShared* access, ActionDispatcher* actions);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_LISTING_H_
