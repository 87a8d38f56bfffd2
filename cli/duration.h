// Durations as users write them: 150ms, 5s, 1h30m.
#ifndef GREY_CLI_DURATION_H_
#define GREY_CLI_DURATION_H_

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace greyctl {

// Null for a malformed duration, and for one that exceeds a hundred years.
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);

// In the same notation, rounded down to seconds if it is a second or more: "1h30m", "250ms".
std::string duration_text(std::chrono::milliseconds duration);

}  // namespace greyctl

#endif  // GREY_CLI_DURATION_H_
