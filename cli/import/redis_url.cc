#include "import/redis_url.h"

#include <algorithm>
#include <charconv>

#include "failure.h"

namespace greyctl {
namespace {

[[noreturn]] void reject_redis_url(const std::string& why) {
  throw Failure(kUsage, "invalid Redis URL: " + why + " (see 'greyctl kv import --help')");
}

template <typename Number>
bool parse_url_number(std::string_view digits, int base, Number& number) {
  const char* const last = digits.data() + digits.size();
  const auto [end, error] = std::from_chars(digits.data(), last, number, base);
  return error == std::errc() && end == last;
}

std::string decode_credential(std::string_view text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    auto byte = static_cast<uint8_t>(text[i]);
    if (byte == '%') {
      if (i + 2 >= text.size() || !parse_url_number(text.substr(i + 1, 2), 16, byte)) {
        reject_redis_url("write a % in the password as %25");
      }
      i += 2;
    }
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

Endpoint parse_redis_server(std::string_view authority) {
  const bool has_port = !authority.ends_with(']') && authority.find(':') != std::string_view::npos;
  try {
    return parse_endpoint(std::string(authority) + (has_port ? "" : ":6379"));
  } catch (const Failure&) {
    reject_redis_url("the host or port is malformed");
  }
}

}  // namespace

std::string RedisUrl::name() const {
  return "Redis at " + server.authority() + "/" + std::to_string(database);
}

RedisUrl parse_redis_url(std::string_view url) {
  constexpr std::string_view kScheme = "redis://";
  if (url.starts_with("rediss://")) reject_redis_url("TLS is not supported; use a tunnel");
  if (!url.starts_with(kScheme)) reject_redis_url("the scheme must be redis");
  url.remove_prefix(kScheme.size());
  RedisUrl result;
  if (const size_t at = url.rfind('@'); at != std::string_view::npos) {
    std::string_view credentials = url.substr(0, at);
    if (const size_t colon = credentials.find(':'); colon != std::string_view::npos) {
      result.user = decode_credential(credentials.substr(0, colon));
      credentials.remove_prefix(colon + 1);
    }
    result.password = decode_credential(credentials);
    url.remove_prefix(at + 1);
  }
  const size_t slash = std::min(url.find('/'), url.size());
  result.server = parse_redis_server(url.substr(0, slash));
  if (slash + 1 < url.size() && !parse_url_number(url.substr(slash + 1), 10, result.database)) {
    reject_redis_url("the path must be a database number");
  }
  return result;
}

std::string redact_redis_password(std::string message) {
  const size_t scheme = std::min(message.find("redis:/"), message.find("rediss:/"));
  const size_t at = message.rfind('@');
  if (at == std::string::npos || at < scheme) return message;
  const size_t first = message.find(':', scheme) + 1;
  return message.replace(first, at - first, "//***");
}

}  // namespace greyctl
