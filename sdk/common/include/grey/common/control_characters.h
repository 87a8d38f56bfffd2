// The characters that must be escaped before text is shown, because a terminal or log viewer acts
// on them. Pure functions.
#ifndef GREY_COMMON_CONTROL_CHARACTERS_H_
#define GREY_COMMON_CONTROL_CHARACTERS_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace grey {

// The length in bytes of the character at the start of the UTF-8 `text` if it is a C0 or C1
// control, DEL, a line or paragraph separator, or has the Unicode property Bidi_Control. Otherwise
// 0. Joiners do not count, because emoji and several scripts need them.
constexpr size_t control_character_length(std::string_view text) {
  const auto byte = [text](size_t at) {
    return at < text.size() ? static_cast<unsigned char>(text[at]) : 0;
  };
  if (text.empty()) return 0;
  if (byte(0) < 0x80) return byte(0) < 0x20 || byte(0) == 0x7F ? 1 : 0;
  if (byte(0) == 0xC2) return byte(1) >= 0x80 && byte(1) <= 0x9F ? 2 : 0;
  if (byte(0) == 0xD8) return byte(1) == 0x9C ? 2 : 0;  // U+061C
  if (byte(0) != 0xE2) return 0;
  const int last = byte(2);
  const bool is_mark = byte(1) == 0x80 && (last == 0x8E || last == 0x8F);    // U+200E, U+200F
  const bool is_override = byte(1) == 0x80 && last >= 0xA8 && last <= 0xAE;  // U+2028 to U+202E
  const bool is_isolate = byte(1) == 0x81 && last >= 0xA6 && last <= 0xA9;   // U+2066 to U+2069
  return is_mark || is_override || is_isolate ? 3 : 0;
}

// Appends \uXXXX for `character`, which is one UTF-8 sequence of 1 to 3 bytes.
inline void append_unicode_escape(std::string& out, std::string_view character) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  unsigned point = static_cast<unsigned char>(character.front());
  if (character.size() > 1) point &= 0x7FU >> character.size();
  for (const char c : character.substr(1)) {
    point = point << 6U | (static_cast<unsigned char>(c) & 0x3FU);
  }
  out += "\\u";
  for (const unsigned shift : {12U, 8U, 4U, 0U}) out += kDigits[point >> shift & 15U];
}

// Appends serialized JSON with the control characters escaped that a serializer may leave. They can
// occur only inside strings, so the document keeps its meaning.
inline void append_json_without_controls(std::string& out, std::string_view json) {
  size_t copied = 0;
  for (size_t at = 0; at < json.size(); ++at) {
    if (static_cast<unsigned char>(json[at]) < 0x7F) continue;
    const size_t length = control_character_length(json.substr(at));
    if (length == 0) continue;
    out += json.substr(copied, at - copied);
    append_unicode_escape(out, json.substr(at, length));
    copied = at + length;
  }
  out += json.substr(copied);
}

}  // namespace grey

#endif  // GREY_COMMON_CONTROL_CHARACTERS_H_
