#include "notifications/notification_flags.h"

#include "words.h"

namespace grey::resp {
namespace {

// A flag's position is the number of its bit.
constexpr std::string_view kFlagLetters = "g$lshzxetdKE";

constexpr uint32_t flag_bits(std::string_view letters) {
  uint32_t bits = 0;
  for (const char letter : letters) bits |= 1U << kFlagLetters.find(letter);
  return bits;
}

constexpr uint32_t kChannelFlags = flag_bits("KE");
constexpr uint32_t kClassFlags = flag_bits(kFlagLetters) & ~kChannelFlags;
constexpr uint32_t kClassFlagsWithEvents = flag_bits("g$x");

}  // namespace

std::optional<NotificationFlags> NotificationFlags::parse(std::string_view text,
                                                          std::string* error) {
  NotificationFlags flags;
  for (const char& letter : text) {
    const std::string_view flag(&letter, 1);
    if (letter == 'A') {
      flags.bits_ |= kClassFlags;
    } else if (kFlagLetters.find(letter) != std::string_view::npos) {
      flags.bits_ |= flag_bits(flag);
    } else {
      *error = letter == 'm'   ? "key-miss events (flag 'm') are not supported"
               : letter == 'n' ? "new-key events (flag 'n') are not supported"
                               : "unknown flag '" + printable(flag) + "'";
      *error += "; use K, E, g, $, x or A";
      return std::nullopt;
    }
  }
  return flags;
}

bool NotificationFlags::has(char flag) const {
  return (bits_ & flag_bits({&flag, 1})) != 0;
}

bool NotificationFlags::is_enabled() const {
  return (bits_ & kChannelFlags) != 0 && (bits_ & kClassFlagsWithEvents) != 0;
}

bool NotificationFlags::satisfies(NotificationFlags requested) const {
  if ((requested.bits_ & kChannelFlags) == 0 || (requested.bits_ & kClassFlags) == 0) {
    return !is_enabled();
  }
  return (requested.bits_ & (kChannelFlags | kClassFlagsWithEvents) & ~bits_) == 0;
}

std::string NotificationFlags::text() const {
  const bool has_all = (bits_ & kClassFlags) == kClassFlags;
  std::string text = has_all ? "A" : "";
  for (const char letter : has_all ? std::string_view("KE") : kFlagLetters) {
    if (has(letter)) text += letter;
  }
  return text;
}

}  // namespace grey::resp
