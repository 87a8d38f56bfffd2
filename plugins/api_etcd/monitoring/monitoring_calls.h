// What probes and scrapers call: the HTTP pages and grpc.health.v1. None needs credentials.
#ifndef GREY_PLUGINS_API_ETCD_MONITORING_MONITORING_CALLS_H_
#define GREY_PLUGINS_API_ETCD_MONITORING_MONITORING_CALLS_H_

#include <string_view>

#include "calls/methods.h"

namespace grey::etcd {

// Both return null for any other path. The request message of a page is its path and query.
const Method* find_page(std::string_view path);
const Method* find_health_method(std::string_view path);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MONITORING_MONITORING_CALLS_H_
