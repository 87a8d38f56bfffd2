// RFC 3339 times, as milliseconds since 1970.
#ifndef GREY_CLI_REPOSITORY_UTC_TIME_H_
#define GREY_CLI_REPOSITORY_UTC_TIME_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace greyctl::backups {

// "2026-03-01T14:05:09.250Z"
std::string utc_text(uint64_t time_ms);

// Requires a time zone, and rounds down to milliseconds. Null if malformed or before 1970.
// Also accepts a time without seconds, a space before the zone, and the zones UTC and +0000.
std::optional<uint64_t> parse_rfc3339(std::string_view text);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_UTC_TIME_H_
