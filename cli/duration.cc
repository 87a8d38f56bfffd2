#include "duration.h"

#include <cstdint>
#include <utility>

#include "grey/glue/duration.h"

namespace greyctl {

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  constexpr uint64_t kLongestMs = uint64_t{100} * 366 * 24 * 3600 * 1000;
  const auto ms = grey::parse_duration_ms(text, kLongestMs);
  if (!ms) return std::nullopt;
  return std::chrono::milliseconds(*ms);
}

std::string duration_text(std::chrono::milliseconds duration) {
  constexpr std::pair<char, int64_t> kUnits[] = {{'d', 86'400}, {'h', 3600}, {'m', 60}, {'s', 1}};
  int64_t seconds = duration.count() / 1000;
  if (seconds == 0) return std::to_string(duration.count()) + "ms";
  std::string text;
  for (const auto& [unit, length] : kUnits) {
    if (seconds >= length) text += std::to_string(seconds / length) + unit;
    seconds %= length;
  }
  return text;
}

}  // namespace greyctl
