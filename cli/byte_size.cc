#include "byte_size.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace greyctl {
namespace {

constexpr auto kByteUnits = std::to_array<std::pair<std::string_view, uint64_t>>({
    {"", 1},
    {"B", 1},
    {"KiB", 1ULL << 10},
    {"MiB", 1ULL << 20},
    {"GiB", 1ULL << 30},
    {"TiB", 1ULL << 40},
    {"kB", 1'000},
    {"KB", 1'000},
    {"MB", 1'000'000},
    {"GB", 1'000'000'000},
    {"TB", 1'000'000'000'000},
});

// Removes the leading digits from `text`. Null if there are none, or too many.
std::optional<uint64_t> take_size_digits(std::string_view& text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return number;
}

}  // namespace

std::optional<uint64_t> parse_byte_size(std::string_view text) {
  constexpr uint64_t kLargest = INT64_MAX;
  const std::optional<uint64_t> whole = take_size_digits(text);
  std::optional<uint64_t> fraction = 0;
  uint64_t denominator = 1;
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    const size_t before = text.size();
    fraction = take_size_digits(text);
    if (before - text.size() > 3) return std::nullopt;
    for (size_t digits = before - text.size(); digits != 0; --digits) denominator *= 10;
  }
  const auto* unit = std::find_if(kByteUnits.begin(), kByteUnits.end(),
                                  [text](const auto& each) { return each.first == text; });
  if (!whole || !fraction || unit == kByteUnits.end()) return std::nullopt;
  const uint64_t factor = unit->second;
  if (*whole > kLargest / factor || (factor == 1 && denominator != 1)) return std::nullopt;
  const uint64_t bytes = *whole * factor + *fraction * factor / denominator;
  return bytes <= kLargest ? std::optional(bytes) : std::nullopt;
}

}  // namespace greyctl
