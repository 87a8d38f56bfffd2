// From a request to the exchange that answers it.
#ifndef GREY_PLUGINS_API_HTTP_ROUTES_H_
#define GREY_PLUGINS_API_HTTP_ROUTES_H_

#include <memory>

#include "exchange.h"
#include "request.h"

namespace grey::http {

// Never null: what cannot be served is an exchange with the error.
std::shared_ptr<Exchange> route(const ApiContext* context, Loop* loop, Request request);

enum class RouteClass {
  data,    // also a request that matches no route
  health,  // every route that needs no permission
  keep_alive,
  administration,
};

// Needs only the method and the target.
RouteClass classify(const Request& request);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_ROUTES_H_
