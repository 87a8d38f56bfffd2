// The handler of GET /v1/watch (route_table.h).
#ifndef GREY_PLUGINS_API_HTTP_WATCH_ROUTE_H_
#define GREY_PLUGINS_API_HTTP_WATCH_ROUTE_H_

#include "call.h"

namespace grey::http {

ExchangePtr watch_keys(Call& call);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_WATCH_ROUTE_H_
