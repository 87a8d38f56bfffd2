// Routes that pass their query parameters to a listing of the service.
#ifndef GREY_PLUGINS_API_HTTP_LISTING_ROUTES_H_
#define GREY_PLUGINS_API_HTTP_LISTING_ROUTES_H_

#include "call.h"

namespace grey::http {

ExchangePtr list_leases(Call& call);
ExchangePtr list_lease_keys(Call& call);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_LISTING_ROUTES_H_
