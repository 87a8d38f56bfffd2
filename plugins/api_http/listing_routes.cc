#include "listing_routes.h"

#include <utility>

#include "admin_routes.h"
#include "grey/common/text.h"

namespace grey::http {
namespace {

// The service validates the parameters.
ExchangePtr request_listing_page(Call& call, boost::json::object arguments) {
  if (const std::string* limit = call.target->find("limit")) {
    arguments["limit"] = parse_number(*limit).value_or(0);
  }
  if (const std::string* cursor = call.target->find("cursor")) {
    arguments["cursor"] = to_utf8(*cursor);
  }
  ExchangePtr exchange = act_with(call, arguments);
  exchange->large_answer = true;
  return exchange;
}

}  // namespace

ExchangePtr list_leases(Call& call) {
  return request_listing_page(call, {});
}

ExchangePtr list_lease_keys(Call& call) {
  return request_listing_page(call, {{"lease", to_utf8(std::string(call.path_parameter))}});
}

}  // namespace grey::http
