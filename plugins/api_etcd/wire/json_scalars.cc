#include "wire/json_scalars.h"

#include <algorithm>
#include <charconv>
#include <limits>

#include "grey/common/base64.h"

namespace grey::etcd {

namespace {

bool take_prefix(std::string_view prefix, std::string_view* text) {
  const bool is_present = text->starts_with(prefix);
  if (is_present) text->remove_prefix(prefix.size());
  return is_present;
}

// False if there are none.
bool take_digits(std::string_view* text, std::string_view* digits) {
  *digits = text->substr(0, text->find_first_not_of("0123456789"));
  text->remove_prefix(digits->size());
  return !digits->empty();
}

// Of a number without a sign.
std::optional<uint64_t> magnitude_of(std::string_view text) {
  std::string_view whole;
  std::string_view fraction;
  if (!take_digits(&text, &whole)) return std::nullopt;
  if (take_prefix(".", &text) && !take_digits(&text, &fraction)) return std::nullopt;
  int64_t exponent = 0;
  if (take_prefix("e", &text) || take_prefix("E", &text)) {
    const bool is_negative = !take_prefix("+", &text) && take_prefix("-", &text);
    std::string_view digits;
    if (!take_digits(&text, &digits)) return std::nullopt;
    int32_t power = INT32_MAX;  // a larger one leaves it unchanged
    std::from_chars(digits.begin(), digits.end(), power);
    exponent = is_negative ? -power : power;
  }
  if (!text.empty()) return std::nullopt;
  std::string digits = std::string(whole).append(fraction);
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.empty()) return 0;
  const int64_t zeros = exponent + std::ssize(whole) - std::ssize(digits);
  if (zeros < 0 || zeros > std::numeric_limits<uint64_t>::digits10) return std::nullopt;
  digits.append(static_cast<size_t>(zeros), '0');
  uint64_t magnitude = 0;
  const std::errc error =
      std::from_chars(digits.data(), digits.data() + digits.size(), magnitude).ec;
  return error == std::errc() ? std::optional(magnitude) : std::nullopt;
}

}  // namespace

std::optional<uint64_t> varint_from_json(FieldType type, std::string_view number) {
  const bool is_negative = take_prefix("-", &number);
  const std::optional<uint64_t> magnitude = magnitude_of(number);
  const uint64_t highest = type == FieldType::uint64  ? UINT64_MAX
                           : type == FieldType::int64 ? uint64_t{INT64_MAX}
                                                      : uint64_t{INT32_MAX};
  // For an unsigned type, the sum wraps to 0.
  if (!magnitude || *magnitude > highest + (is_negative ? 1 : 0)) return std::nullopt;
  return is_negative ? 0 - *magnitude : *magnitude;
}

std::optional<std::string> bytes_from_json(std::string text) {
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  for (char& c : text) c = c == '-' ? '+' : c == '_' ? '/' : c;
  const size_t digits = std::min(text.find('='), text.size());
  const size_t missing = (4 - digits % 4) % 4;
  if (missing == 3 || text.size() > digits + missing ||
      text.find_first_not_of('=', digits) != text.npos) {
    return std::nullopt;
  }
  // A whole last group, because its unused bits need not be zero.
  text.replace(digits, text.npos, missing, 'A');
  std::optional<std::string> bytes = from_base64(text);
  if (bytes) bytes->resize(bytes->size() - missing);
  return bytes;
}

}  // namespace grey::etcd
