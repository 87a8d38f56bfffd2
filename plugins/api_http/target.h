// The request target: path and query, percent-decoded.
#ifndef GREY_PLUGINS_API_HTTP_TARGET_H_
#define GREY_PLUGINS_API_HTTP_TARGET_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace grey::http {

struct Target {
  std::string path;  // decoded; a key in it may hold any bytes
  std::vector<std::pair<std::string, std::string>> query;  // decoded, in order
  bool kept_raw_plus = false;  // a value has a '+' that its sender may have meant as a space

  const std::string* find(std::string_view name) const;
};

// In origin form ("/v1/kv/a") or absolute form ("http://host:port/v1/kv/a", RFC 9112 3.2). Nothing
// for a target that is malformed (such as "%zz"). `plus_is_space` applies only to the query.
std::optional<Target> parse_target(std::string_view text, bool plus_is_space = false);

// "500ms", "30s", "2m", "1h", "7d": milliseconds. Nothing for anything else, nor for what exceeds a
// hundred years.
std::optional<uint64_t> parse_duration_ms(std::string_view text);
// What a time to live is, for whoever has written something else.
inline constexpr char kBadTtl[] =
    "ttl must be a positive duration in d, h, m, s and ms, such as 30s or 1h30m, and at most 100 "
    "years";
// Decimal digits only.
std::optional<uint64_t> parse_number(std::string_view text);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_TARGET_H_
