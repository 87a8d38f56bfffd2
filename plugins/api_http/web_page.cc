#include "web_page.h"

#include <algorithm>
#include <boost/url/authority_view.hpp>
#include <boost/url/parse.hpp>
#include <string_view>

namespace grey::http {
namespace {

std::string lower_case(std::string text) {
  for (char& c : text) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return text;
}

// The name in a Host header, or nothing if it is malformed. An IP address cannot be rebound, so it
// counts as localhost.
std::optional<std::string> host_name_in(const std::string& host) {
  const auto parsed = boost::urls::parse_authority(host);
  if (parsed) {
    if (parsed->has_userinfo()) return std::nullopt;
    const bool is_name = parsed->host_type() == boost::urls::host_type::name;
    return is_name ? lower_case(parsed->host()) : "localhost";
  }
  // Boost.URL 1.81 rejects a name that starts with an IPv4 address, such as 10.0.0.5.example.
  const std::string prefixed = "x" + host;
  const auto named = boost::urls::parse_authority(prefixed);
  if (!named || named->has_userinfo()) return std::nullopt;
  return lower_case(named->host()).substr(1);
}

// Whether it is a lower-case name or an IPv4 address, with an optional port. Those need no parser.
bool is_plain_host(std::string_view host) {
  bool in_port = false;
  for (const char c : host) {
    if (c >= '0' && c <= '9') continue;
    if (in_port) return false;
    in_port = c == ':';
    if (!in_port && c != '.' && c != '-' && (c < 'a' || c > 'z')) return false;
  }
  return true;
}

bool is_ours(const std::string& name, const std::vector<std::string>& hosts,
             const MemberHosts* members) {
  return name == "localhost" || (hosts.empty() && members && members->contains(name)) ||
         std::any_of(hosts.begin(), hosts.end(),
                     [&](const std::string& own) { return lower_case(own) == name; });
}

// Whether a page of another origin makes the request. Following a link to what only reads is the
// visitor's own doing.
bool is_foreign(const Request& request, const std::string& host, bool ours) {
  if (request.origin) {
    const std::string origin = lower_case(*request.origin);
    return !ours || (origin != "http://" + host && origin != "https://" + host);
  }
  const bool reads = request.method == Method::get || request.method == Method::head;
  if (reads && request.fetch_mode == "navigate") return false;
  return request.fetch_site == "cross-site" || request.fetch_site == "same-site";
}

}  // namespace

std::optional<Response> refuse_by_origin(const Request& request,
                                         const std::vector<std::string>& hosts,
                                         const MemberHosts* members) {
  const bool allows_any_name = hosts.empty() && !request.origin && !request.fetch_site;
  if (allows_any_name && request.host && is_plain_host(*request.host)) return std::nullopt;
  const std::string host = lower_case(request.host.value_or(""));
  const auto name = host_name_in(host);
  if (!name) {
    return error_response(400, "bad_request", "the Host header is malformed");
  }
  if (allows_any_name) return std::nullopt;
  const bool ours = is_ours(*name, hosts, members);
  if (!ours && !hosts.empty() && request.host) {
    return error_response(421, "unknown_host",
                          "\"" + host + "\" is not listed in plugins.options.http.hosts");
  }
  if (!is_foreign(request, host, ours)) return std::nullopt;
  if (is_foreign(request, host, true)) {
    return error_response(403, "forbidden",
                          "browser requests must be same-origin, and this one is not from \"" +
                              host + "\"; a proxy must pass on the browser's Host header");
  }
  return error_response(403, "forbidden",
                        "browser requests to \"" + host +
                            "\" are refused until plugins.options.http.hosts lists that name");
}

bool is_own_host(const Request& request, const std::vector<std::string>& hosts,
                 const MemberHosts* members) {
  const auto name = host_name_in(request.host.value_or(""));
  return name && is_ours(*name, hosts, members);
}

}  // namespace grey::http
