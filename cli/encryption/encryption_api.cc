#include "encryption/encryption_api.h"

#include <boost/json.hpp>

#include "api_failure.h"
#include "change.h"

namespace greyctl::encryption {

boost::json::value fetch_status(Api& api) {
  try {
    return parse_document(api.get("/v1/encryption?" + api.timeout_parameter()));
  } catch (const Failure& failure) {
    if (http_status_of(failure) != 404) throw;
    throw Failure(kFailed,
                  "the endpoint has no encryption at rest, which needs version 0.4.0 or later");
  }
}

HttpRequest action_request(const Api& api, const std::string& action, bool is_preview) {
  return {.method = "POST",
          .target = (is_preview ? "/v1/cluster/previews/encryption/" : "/v1/encryption/") + action +
                    "?" + api.timeout_parameter(),
          .headers = {{"Content-Type", "application/json"}},
          .body = "{}",
          .is_preview = is_preview};
}

ActionResult act_on_members(Api& api, const std::string& action) {
  try {
    return {parse_document(api.call(action_request(api, action)).body), nullptr};
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 409) throw;
    boost::json::value document = parse_document(failure.body());
    if (!document.is_object()) throw;
    document.get_object().erase("error");  // greyctl adds its own
    return {std::move(document), std::current_exception()};
  }
}

}  // namespace greyctl::encryption
