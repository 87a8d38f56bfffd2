#include "doctor/phrases.h"

#include <algorithm>
#include <cmath>

#include "duration.h"
#include "snapshot_view.h"

namespace greyctl::doctor {

std::string shell_word(const std::string& text) {
  constexpr char kPlain[] =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.,:/@%+";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string::npos) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string joined(const std::vector<std::string>& parts, const std::string& separator) {
  std::string text;
  for (const std::string& part : parts) {
    if (&part != parts.data()) text += separator;
    text += part;
  }
  return text;
}

std::string counted(size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string whole_text(double number) {
  return std::to_string(std::llround(number));
}

std::string bytes_text(double bytes) {
  return size_text(static_cast<uint64_t>(std::max(0.0, bytes)));
}

std::string span_text(double milliseconds) {
  constexpr int64_t kMinuteMs = 60'000;
  constexpr int64_t kHourMs = 60 * kMinuteMs;
  const int64_t span = std::llround(std::abs(milliseconds));
  const int64_t unit = span >= 24 * kHourMs ? kHourMs : span >= kHourMs ? kMinuteMs : 1;
  return duration_text(std::chrono::milliseconds((span + unit / 2) / unit * unit));
}

}  // namespace greyctl::doctor
