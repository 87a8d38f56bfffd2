#include "cluster/time_text.h"

#include <ctime>

namespace grey::kv {

std::string rfc3339_text(uint64_t unix_ms) {
  const auto seconds = static_cast<std::time_t>(unix_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[48];
  return {text, std::strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &utc)};
}

std::string elapsed_text(uint64_t duration_ms) {
  const auto pair = [](uint64_t major, char major_unit, uint64_t minor, char minor_unit) {
    return std::to_string(major) + major_unit +
           (minor == 0 ? "" : std::to_string(minor) + minor_unit);
  };
  const uint64_t seconds = duration_ms / 1000;
  const uint64_t minutes = seconds / 60;
  const uint64_t hours = minutes / 60;
  if (hours >= 24) return pair(hours / 24, 'd', hours % 24, 'h');
  if (hours != 0) return pair(hours, 'h', minutes % 60, 'm');
  return minutes != 0 ? pair(minutes, 'm', seconds % 60, 's') : std::to_string(seconds) + 's';
}

}  // namespace grey::kv
