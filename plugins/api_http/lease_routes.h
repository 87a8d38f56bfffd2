// The handlers of /v1/leases (route_table.h).
#ifndef GREY_PLUGINS_API_HTTP_LEASE_ROUTES_H_
#define GREY_PLUGINS_API_HTTP_LEASE_ROUTES_H_

#include "call.h"

namespace grey::http {

ExchangePtr grant_lease(Call& call);
ExchangePtr keep_lease_alive(Call& call);
ExchangePtr inspect_lease(Call& call);
ExchangePtr revoke_lease(Call& call);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_LEASE_ROUTES_H_
