#include "encoding.h"

#include <algorithm>
#include <cstdint>

#include "grey/common/control_characters.h"
#include "grey/common/text.h"

namespace greyctl {
namespace {

constexpr char kHex[] = "0123456789ABCDEF";

void append_hex_byte(std::string& out, uint8_t byte) {
  out += kHex[byte >> 4];
  out += kHex[byte & 15];
}

}  // namespace

std::string percent_encode(std::string_view bytes) {
  const bool only_dots = bytes == "." || bytes == "..";
  std::string out;
  for (const char c : bytes) {
    const bool unreserved = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
                            (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '~' ||
                            (c == '.' && !only_dots);
    if (unreserved) {
      out += c;
    } else {
      out += '%';
      append_hex_byte(out, static_cast<uint8_t>(c));
    }
  }
  return out;
}

std::string escape_for_display(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const size_t length = grey::utf8_sequence_length(bytes);
    const auto byte = static_cast<uint8_t>(bytes[0]);
    if (byte == '\\') {
      out += "\\\\";
    } else if (byte == '\n') {
      out += "\\n";
    } else if (byte == '\t') {
      out += "\\t";
    } else if (byte == '\r') {
      out += "\\r";
    } else if (length == 0 || grey::control_character_length(bytes) != 0) {
      const size_t count = length == 0 ? 1 : length;
      for (size_t i = 0; i < count; ++i) {
        out += "\\x";
        append_hex_byte(out, static_cast<uint8_t>(bytes[i]));
      }
    } else {
      out += bytes.substr(0, length);
    }
    bytes.remove_prefix(length == 0 ? 1 : length);
  }
  return out;
}

std::string escape_controls(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const size_t kept = std::min(bytes.find_first_of("\n\t\\"), bytes.size());
    out += escape_for_display(bytes.substr(0, kept));
    out += bytes.substr(kept, 1);
    bytes.remove_prefix(std::min(kept + 1, bytes.size()));
  }
  return out;
}

size_t display_width(std::string_view text) {
  size_t width = 0;
  for (const char c : text) width += (static_cast<uint8_t>(c) & 0xC0) != 0x80;
  return width;
}

}  // namespace greyctl
