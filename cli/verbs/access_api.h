// Requests and output shared by the `access` commands.
#ifndef GREY_CLI_VERBS_ACCESS_API_H_
#define GREY_CLI_VERBS_ACCESS_API_H_

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <optional>
#include <string>

#include "context.h"

namespace greyctl {

struct AccessRequest {
  std::string method = "GET";
  std::string path;        // Below /v1/access/, percent-encoded.
  std::string query = {};  // Percent-encoded, without the timeout.
  std::optional<boost::json::object> body = {};
  Missing on_404 = Missing::path;
};

using AccessPrinter = std::function<void(Context&, const boost::json::value& response)>;

// Sends the request and prints the response: verbatim with -o json, otherwise with `print`. The
// response's warnings go to stderr in both formats. Returns kDone or throws Failure.
int call_access_api(Context& context, const AccessRequest& request, const AccessPrinter& print);

// Prints only the member "secret".
void print_token_secret(Context& context, const boost::json::value& response);

// Returns `text`, or throws Failure(kUsage) that calls it `what`. The server validates names. This
// rejects only what would change the meaning of a URL or make the JSON body invalid.
std::string checked_rule_text(const std::string& text, const std::string& what);

// The values of --role. Throws Failure(kUsage) if there are none.
boost::json::array required_roles(const Context& context);

// The member "roles", separated by commas.
std::string role_names_text(const boost::json::value& object);

// The key prefixes in the members PERMISSION and PERMISSION_base64, separated by commas.
std::string key_prefixes_text(const boost::json::value& object, const std::string& permission);

// The member "rate", or "unlimited".
std::string rate_limit_text(const boost::json::value& object);

// The member "expires_at_ms" in UTC, or "never".
std::string token_expiry_text(const boost::json::value& object);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_ACCESS_API_H_
