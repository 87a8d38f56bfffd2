#include "verbs/access_api.h"

#include <boost/json.hpp>

#include "change.h"
#include "encoding.h"
#include "failure.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "json_view.h"

namespace greyctl {
namespace {

namespace json = boost::json;

// The elements of a member that the response may omit.
const json::array& optional_array(const json::value& object, const char* name) {
  static const json::array none;
  const json::value* value = member(object, name);
  return value != nullptr && value->is_array() ? value->get_array() : none;
}

void append_list_item(std::string& list, const std::string& item) {
  if (!list.empty()) list += ", ";
  list += item;
}

// Quotes a prefix that could be mistaken for several prefixes, or for an empty table cell.
std::string key_prefix_text(std::string_view prefix) {
  if (prefix.empty()) return "(all keys)";
  const bool ambiguous = prefix == "-" || prefix.find_first_of(" ,") != std::string_view::npos;
  return ambiguous ? "'" + escape_for_display(prefix) + "'" : escape_for_display(prefix);
}

}  // namespace

int call_access_api(Context& context, const AccessRequest& request, const AccessPrinter& print) {
  Api& api = context.api();
  HttpRequest http;
  http.method = request.method;
  http.target = "/v1/access/" + request.path + "?" + request.query +
                (request.query.empty() ? "" : "&") + api.timeout_parameter();
  http.headers["Accept"] = "application/json";
  if (request.body) {
    http.headers["Content-Type"] = "application/json";
    http.body = json::serialize(*request.body);
  }
  const std::string text = api.call(http, request.on_404).body;
  const json::value response = parse_document(text);
  if (request.method != "GET") note_change(context, response);
  if (context.json()) {
    context.print_verbatim(text);
  } else {
    print(context, response);
  }
  context.out().flush();
  for (const json::value& warning : optional_array(response, "warnings")) {
    context.err() << "greyctl: warning: " << display(warning) << '\n';
  }
  return kDone;
}

void print_token_secret(Context& context, const json::value& response) {
  const std::string secret = field(response, "secret");
  if (secret.empty()) throw Failure(kFailed, "the response has no secret; is it a Grey API?");
  context.out() << secret << '\n';
}

std::string checked_rule_text(const std::string& text, const std::string& what) {
  if (text.empty()) throw Failure(kUsage, what + " must not be empty");
  if (!grey::is_utf8(text)) throw Failure(kUsage, what + " must be valid UTF-8");
  return text;
}

json::array required_roles(const Context& context) {
  json::array roles;
  for (const std::string& role : context.all("role")) {
    roles.emplace_back(checked_rule_text(role, "--role"));
  }
  if (roles.empty()) {
    throw Failure(kUsage, "--role is required; 'greyctl access role list' shows the roles");
  }
  return roles;
}

std::string role_names_text(const json::value& object) {
  std::string list;
  for (const json::value& role : optional_array(object, "roles")) {
    append_list_item(list, display(role));
  }
  return list;
}

std::string key_prefixes_text(const json::value& object, const std::string& permission) {
  const auto invalid = [&permission] {
    return Failure(kFailed, "the response has an invalid '" + permission + "' prefix");
  };
  std::string list;
  for (const json::value& prefix : optional_array(object, permission.c_str())) {
    if (!prefix.is_string()) throw invalid();
    append_list_item(list, key_prefix_text(prefix.get_string()));
  }
  const std::string encoded_field = permission + "_base64";
  for (const json::value& encoded : optional_array(object, encoded_field.c_str())) {
    if (!encoded.is_string()) throw invalid();
    const std::optional<std::string> prefix = grey::from_base64(encoded.get_string());
    if (!prefix) throw invalid();
    append_list_item(list, key_prefix_text(*prefix));
  }
  return list;
}

std::string rate_limit_text(const json::value& object) {
  const std::string rate = field(object, "rate");
  return rate == "0" ? "unlimited" : rate;
}

std::string token_expiry_text(const json::value& object) {
  const json::value* expiry = member(object, "expires_at_ms");
  return expiry != nullptr && expiry->is_null() ? "never" : time_field(object, "expires_at_ms");
}

}  // namespace greyctl
