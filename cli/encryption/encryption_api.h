// Calls of /v1/encryption. They throw Failure.
#ifndef GREY_CLI_ENCRYPTION_ENCRYPTION_API_H_
#define GREY_CLI_ENCRYPTION_ENCRYPTION_API_H_

#include <boost/json/value.hpp>
#include <exception>
#include <string>

#include "api.h"

namespace greyctl::encryption {

boost::json::value fetch_status(Api& api);

HttpRequest action_request(const Api& api, const std::string& action, bool is_preview = false);

struct ActionResult {
  boost::json::value document;
  std::exception_ptr failure;  // Set if some members have failed; the document says which.
};

// Runs "rotate" or "rewrite".
ActionResult act_on_members(Api& api, const std::string& action);

}  // namespace greyctl::encryption

#endif  // GREY_CLI_ENCRYPTION_ENCRYPTION_API_H_
