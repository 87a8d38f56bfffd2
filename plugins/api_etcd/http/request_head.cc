#include "http/request_head.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace grey::etcd {

namespace {

// Empty if it is malformed.
std::optional<uint64_t> parse_grpc_timeout(std::string_view text) {
  constexpr size_t kMaxDigits = 8;
  constexpr uint64_t kLongestNs = uint64_t{1} << 62U;  // a clock can still add it
  constexpr std::string_view kUnits = "numSMH";
  constexpr std::array<uint64_t, 6> kUnitNs = {
      1, 1'000, 1'000'000, 1'000'000'000, 60'000'000'000, 3'600'000'000'000};
  uint64_t count = 0;
  const auto [unit, error] = std::from_chars(text.begin(), text.end(), count);
  if (error != std::errc() || text.size() > kMaxDigits + 1 || unit + 1 != text.end() ||
      kUnits.find(*unit) == kUnits.npos) {
    return std::nullopt;
  }
  const uint64_t unit_ns = kUnitNs.at(kUnits.find(*unit));
  return std::min(count, kLongestNs / unit_ns) * unit_ns;
}

std::string path_of(std::string_view target) {
  constexpr std::string_view kAfterScheme = "://";
  target = target.substr(0, target.find('?'));
  // A request to a proxy has a whole URL.
  if (const size_t at = target.find(kAfterScheme); at < target.find('/')) {
    target.remove_prefix(std::min(target.size(), target.find('/', at + kAfterScheme.size())));
  }
  std::string path;
  path.reserve(target.size());
  for (size_t at = 0; (at = target.find('%')) != target.npos;) {
    const std::string_view digits = target.substr(at + 1, 2);
    uint8_t byte = 0;
    if (std::from_chars(digits.begin(), digits.end(), byte, 16).ptr - digits.begin() != 2) break;
    path.append(target.substr(0, at)) += static_cast<char>(byte);
    target.remove_prefix(at + 3);
  }
  return path.append(target);
}

// Like etcd, it reads protobuf whatever follows.
bool is_grpc_type(std::string_view type) {
  return type.substr(0, type.find_first_of("+;")) == "application/grpc";
}

}  // namespace

void RequestHead::add_header(std::string_view name, std::string_view value) {
  constexpr std::string_view kGatewayMetadata = "grpc-metadata-";
  const std::string_view metadata =
      name.starts_with(kGatewayMetadata) ? name.substr(kGatewayMetadata.size()) : name;
  if (name == ":path") {
    path = path_of(value);
    query = value.substr(std::min(value.find('?'), value.size()));
  } else if (name == ":method") {
    is_head = value == "HEAD";
    is_get = value == "GET" || is_head;
    is_post = value == "POST";
    is_options = value == "OPTIONS";
  } else if (name == "content-type") {
    is_grpc = is_grpc_type(value);
  } else if (name == "grpc-timeout") {
    timeout_ns = parse_grpc_timeout(value);
    has_malformed_timeout = !timeout_ns;
  } else if (name == "grpc-encoding") {
    encoding = value == "gzip"                        ? MessageEncoding::gzip
               : value == "identity" || value.empty() ? MessageEncoding::identity
                                                      : MessageEncoding::unsupported;
  } else if (metadata == "token" || metadata == "authorization") {
    token = value;
  } else if (metadata == "hasleader") {
    needs_leader = value == "true";
  } else if (name == "origin") {
    is_from_browser = true;
  }
}

}  // namespace grey::etcd
