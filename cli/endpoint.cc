#include "endpoint.h"

#include <charconv>

#include "encoding.h"
#include "failure.h"

namespace greyctl {
namespace {

[[noreturn]] void refuse(std::string_view text, const std::string& why) {
  throw Failure(kUsage, "'" + escape_for_display(text) + "' is not an endpoint: " + why +
                            "; example: http://node-1.grey.internal:8080");
}

uint16_t parse_port(std::string_view whole, std::string_view digits) {
  uint32_t port = 0;
  const char* const last = digits.data() + digits.size();
  const auto [end, error] = std::from_chars(digits.data(), last, port);
  if (error != std::errc{} || end != last || port == 0 || port > 65535) {
    refuse(whole, "its port must be a number from 1 to 65535");
  }
  return static_cast<uint16_t>(port);
}

void check_host(std::string_view whole, const std::string& host, bool bracketed) {
  if (host.empty()) refuse(whole, "the host is missing");
  for (const char c : host) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '.' || c == '_';
    const bool address = bracketed && (c == ':' || c == '%');
    if (!plain && !address) refuse(whole, "invalid character in the host name");
  }
}

Endpoint default_endpoint() {
  return Endpoint{.host = "127.0.0.1", .port = kDefaultApiPort};
}

// What network.api_addr says, a wildcard replaced by loopback; null when it says nothing usable.
std::optional<Endpoint> endpoint_at(const std::string& address) {
  if (address.empty()) return std::nullopt;
  try {
    Endpoint endpoint = parse_endpoint(address);
    if (endpoint.host == "0.0.0.0") endpoint.host = "127.0.0.1";
    if (endpoint.host == "::") endpoint.host = "::1";
    return endpoint;
  } catch (const Failure&) {
    return std::nullopt;
  }
}

}  // namespace

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const size_t comma = text.find(',');
    std::string_view part = text.substr(0, comma);
    while (!part.empty() && part.front() == ' ') part.remove_prefix(1);
    while (!part.empty() && part.back() == ' ') part.remove_suffix(1);
    if (!part.empty()) parts.emplace_back(part);
    text = comma == std::string_view::npos ? std::string_view() : text.substr(comma + 1);
  }
  return parts;
}

std::string Endpoint::authority() const {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

std::string Endpoint::url() const {
  return (tls ? "https://" : "http://") + authority();
}

Endpoint parse_endpoint(std::string_view text, bool prefers_tls) {
  Endpoint endpoint;
  endpoint.tls = prefers_tls;
  std::string_view rest = text;
  if (const size_t colon = rest.find("://"); colon != std::string_view::npos) {
    const std::string_view scheme = rest.substr(0, colon);
    if (scheme != "http" && scheme != "https") refuse(text, "its scheme must be http or https");
    endpoint.tls = scheme == "https";
    rest.remove_prefix(colon + 3);
  }
  if (!rest.empty() && rest.back() == '/') rest.remove_suffix(1);
  if (rest.find('/') != std::string_view::npos) refuse(text, "it must not have a path");
  const bool bracketed = !rest.empty() && rest.front() == '[';
  std::string_view port;
  if (bracketed) {
    const size_t close = rest.find(']');
    if (close == std::string_view::npos) refuse(text, "its '[' is never closed");
    endpoint.host = rest.substr(1, close - 1);
    port = rest.substr(close + 1);
  } else {
    const size_t colon = rest.find(':');
    endpoint.host = rest.substr(0, colon);
    port = colon == std::string_view::npos ? std::string_view() : rest.substr(colon);
    if (port.rfind(':') != std::string_view::npos && port.rfind(':') > 0) {
      refuse(text, "an IPv6 address must be in brackets");
    }
  }
  check_host(text, endpoint.host, bracketed);
  if (!port.empty() && port.front() != ':') refuse(text, "after ']' only ':PORT' may follow");
  endpoint.port = port.empty() ? kDefaultApiPort : parse_port(text, port.substr(1));
  return endpoint;
}

std::optional<Endpoint> endpoint_from_config(const std::string& path,
                                             const EnvironmentLookup& environment) {
  const std::optional<NodeConfig> config = read_node_config(path, environment);
  if (!config) return std::nullopt;
  std::optional<Endpoint> endpoint = endpoint_at(config->api_addr);
  // Whatever else is not known: this node is not to be spoken to in plaintext.
  if (!endpoint && config->tls) endpoint = default_endpoint();
  if (endpoint) endpoint->tls = config->tls;
  if (endpoint) endpoint->is_own_node = true;
  return endpoint;
}

std::vector<Endpoint> choose_endpoints(const std::vector<std::string>& flags,
                                       const EnvironmentLookup& environment,
                                       const std::string& config_file, bool prefers_tls) {
  std::vector<std::string> texts = flags;
  if (texts.empty()) {
    if (const char* variable = environment("GREY_ENDPOINTS")) texts = split_list(variable);
  }
  std::vector<Endpoint> endpoints;
  for (const std::string& text : texts) endpoints.push_back(parse_endpoint(text, prefers_tls));
  if (endpoints.empty()) {
    if (const auto configured = endpoint_from_config(config_file, environment)) {
      endpoints.push_back(*configured);
    } else {
      endpoints.push_back(default_endpoint());
    }
  }
  return endpoints;
}

}  // namespace greyctl
