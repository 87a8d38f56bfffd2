#include "config/endpoint.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

namespace greyd {
namespace {

constexpr std::size_t kMaxHostLength = 253;
constexpr std::size_t kMaxLabelLength = 63;

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

bool is_label_char(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
}

bool is_interface_name(std::string_view text) {
  return !text.empty() &&
         std::all_of(text.begin(), text.end(), [](char c) { return is_label_char(c) || c == '.'; });
}

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

// An IP address in one form, however it was written: IPv4 as an IPv6 address that maps it.
struct Numeric {
  std::array<unsigned char, 16> bytes{};
  std::string_view scope;

  bool is_v4() const { return std::equal(kMapped.begin(), kMapped.end(), bytes.begin()); }
  bool operator==(const Numeric&) const = default;

  static constexpr std::array<unsigned char, 12> kMapped = {0, 0, 0, 0, 0,    0,
                                                            0, 0, 0, 0, 0xff, 0xff};
};

std::optional<Numeric> numeric_of(std::string_view host) {
  Numeric numeric;
  const auto percent = host.find('%');
  const std::string plain(host.substr(0, percent));
  if (inet_pton(AF_INET6, plain.c_str(), numeric.bytes.data()) == 1) {
    if (percent != std::string_view::npos) numeric.scope = host.substr(percent + 1);
    return numeric;
  }
  std::copy(Numeric::kMapped.begin(), Numeric::kMapped.end(), numeric.bytes.begin());
  const bool v4 = percent == std::string_view::npos &&
                  inet_pton(AF_INET, plain.c_str(), numeric.bytes.data() + 12) == 1;
  return v4 ? std::optional(numeric) : std::nullopt;
}

// Of an address that can be written so, but not used: no machine has it, or not by itself.
std::string use_problem(const Numeric& numeric) {
  const auto& bytes = numeric.bytes;
  const bool multicast = numeric.is_v4() ? bytes[12] >= 224 : bytes[0] == 0xff;
  if (multicast) return "a multicast or broadcast address is not allowed";
  const bool link_local = bytes[0] == 0xfe && (bytes[1] & 0xc0) == 0x80;
  if (link_local && numeric.scope.empty()) {
    return "a link-local address requires an interface, as in fe80::1%eth0";
  }
  return "";
}

std::string name_problem(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);  // the root label of a full name
  std::size_t label = 0;
  for (char c : host) {
    if (c == '.') {
      if (label == 0) return "the host name has an empty part between dots";
      label = 0;
      continue;
    }
    if (!is_label_char(c)) return "the host name contains an invalid character";
    if (++label > kMaxLabelLength) return "a part of the host name is longer than 63 characters";
  }
  return label == 0 ? "the host name has an empty part between dots" : "";
}

EndpointReading failure(std::string problem) {
  return {{}, std::move(problem)};
}

// Splits off the port, and the brackets of an IPv6 address.
std::string split(std::string_view text, std::string_view& host, std::string_view& port) {
  if (text.starts_with('[')) {
    const auto close = text.find(']');
    if (close == std::string_view::npos)
      return "the closing bracket of the IPv6 address is missing";
    host = text.substr(1, close - 1);
    if (host.find(':') == std::string_view::npos)
      return "brackets are only valid around IPv6 addresses";
    text.remove_prefix(close + 1);
    if (!text.starts_with(':')) return "the port is missing";
    port = text.substr(1);
    return "";
  }
  if (text.find("://") != std::string_view::npos) {
    return "expected an address, not a URL: remove the scheme";
  }
  const auto colon = text.find(':');
  if (colon == std::string_view::npos) return "the port is missing";
  if (text.find(':', colon + 1) != std::string_view::npos) {
    return "an IPv6 address must be in brackets";
  }
  host = text.substr(0, colon);
  port = text.substr(colon + 1);
  return "";
}

}  // namespace

std::string Endpoint::to_string() const {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

std::string host_problem(std::string_view host) {
  if (host.empty()) return "the host is missing";
  if (host.size() > kMaxHostLength) return "the host is longer than 253 characters";
  const std::optional<Numeric> numeric = numeric_of(host);
  if (host.find(':') != std::string_view::npos) {
    const auto scope = host.find('%');
    if (scope != std::string_view::npos && !is_interface_name(host.substr(scope + 1))) {
      return "the scope of the IPv6 address is not an interface name";
    }
    return numeric ? use_problem(*numeric) : "not an IPv6 address";
  }
  if (std::all_of(host.begin(), host.end(), [](char c) { return is_digit(c) || c == '.'; })) {
    return numeric ? use_problem(*numeric) : "not an IPv4 address";
  }
  return name_problem(host);
}

EndpointReading read_endpoint(std::string_view text) {
  std::string_view host;
  std::string_view port;
  if (auto problem = split(text, host, port); !problem.empty()) return failure(std::move(problem));
  if (host.empty()) return failure("the host is missing (0.0.0.0 is every interface)");
  if (auto problem = host_problem(host); !problem.empty()) return failure(std::move(problem));
  if (port.empty()) return failure("the port is missing");
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (end != port.data() + port.size() || error == std::errc::invalid_argument) {
    return failure("the port is not a number");
  }
  if (error == std::errc::result_out_of_range || number > 65535) {
    return failure("the port is above 65535");
  }
  if (number == 0) return failure("port 0 would be a different port at every start");
  return {{std::string(host), static_cast<std::uint16_t>(number)}, ""};
}

bool is_wildcard_host(std::string_view host) {
  const std::optional<Numeric> numeric = numeric_of(host);
  if (!numeric) return false;
  const auto begin = numeric->bytes.begin() + (numeric->is_v4() ? 12 : 0);
  return std::all_of(begin, numeric->bytes.end(), [](unsigned char b) { return b == 0; });
}

bool same_host(std::string_view a, std::string_view b) {
  const std::optional<Numeric> first = numeric_of(a);
  if (first) return first == numeric_of(b);
  for (std::string_view* name : {&a, &b}) {
    if (name->ends_with('.')) name->remove_suffix(1);  // the root label of a full name
  }
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](char x, char y) { return lower(x) == lower(y); });
}

}  // namespace greyd
