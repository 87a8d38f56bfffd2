#include "repository/utc_time.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>

namespace greyctl::backups {
namespace {

// In `shape`, 0 stands for any digit.
bool has_shape(std::string_view text, std::string_view shape) {
  return std::ranges::equal(text, shape, [](char actual, char wanted) {
    return wanted == '0' ? actual >= '0' && actual <= '9' : actual == wanted;
  });
}

int digits_at(std::string_view text, size_t at, size_t count) {
  int value = 0;
  for (const char digit : text.substr(at, count)) value = value * 10 + (digit - '0');
  return value;
}

std::optional<std::chrono::minutes> parse_zone(std::string_view zone) {
  if (zone.starts_with(' ')) zone.remove_prefix(1);
  if (zone == "Z" || zone == "z" || zone == "UTC") return std::chrono::minutes(0);
  if (!zone.starts_with('+') && !zone.starts_with('-')) return std::nullopt;
  if (!has_shape(zone.substr(1), "00:00") && !has_shape(zone.substr(1), "0000"))
    return std::nullopt;
  const int hours = digits_at(zone, 1, 2);
  const int minutes = digits_at(zone, zone.size() - 2, 2);
  if (hours > 23 || minutes > 59) return std::nullopt;
  const std::chrono::minutes offset(hours * 60 + minutes);
  return zone[0] == '-' ? -offset : offset;
}

}  // namespace

std::string utc_text(uint64_t time_ms) {
  const auto seconds = static_cast<std::time_t>(time_ms / 1000);
  std::tm time = {};
  ::gmtime_r(&seconds, &time);
  char text[48];
  const size_t size = std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &time);
  std::snprintf(text + size, sizeof text - size, ".%03dZ", static_cast<int>(time_ms % 1000));
  return text;
}

std::optional<uint64_t> parse_rfc3339(std::string_view text) {
  namespace chrono = std::chrono;
  constexpr size_t kSecondsAt = 16;
  constexpr size_t kFractionAt = 19;
  if (text.size() <= kSecondsAt || !has_shape(text.substr(0, 10), "0000-00-00") ||
      std::string_view("Tt ").find(text[10]) == std::string_view::npos ||
      !has_shape(text.substr(11, 5), "00:00")) {
    return std::nullopt;
  }
  const bool has_seconds = has_shape(text.substr(kSecondsAt, 3), ":00");
  size_t zone_at = has_seconds ? kFractionAt : kSecondsAt;
  std::string fraction;
  if (has_seconds && text.find_first_of(".,") == kFractionAt) {
    zone_at = std::min(text.find_first_not_of("0123456789", kFractionAt + 1), text.size());
    fraction = text.substr(kFractionAt + 1, zone_at - kFractionAt - 1);
    if (fraction.empty()) return std::nullopt;
  }
  fraction.resize(3, '0');
  const auto offset = parse_zone(text.substr(zone_at));
  const auto date =
      chrono::year(digits_at(text, 0, 4)) / digits_at(text, 5, 2) / digits_at(text, 8, 2);
  const chrono::hours hours(digits_at(text, 11, 2));
  const chrono::minutes minutes(digits_at(text, 14, 2));
  const chrono::seconds seconds(has_seconds ? digits_at(text, 17, 2) : 0);
  if (!offset || !date.ok() || hours.count() > 23 || minutes.count() > 59 || seconds.count() > 60) {
    return std::nullopt;
  }
  const chrono::milliseconds time = chrono::sys_days(date).time_since_epoch() + hours + minutes +
                                    seconds - *offset +
                                    chrono::milliseconds(digits_at(fraction, 0, 3));
  if (time.count() < 0) return std::nullopt;
  return static_cast<uint64_t>(time.count());
}

}  // namespace greyctl::backups
