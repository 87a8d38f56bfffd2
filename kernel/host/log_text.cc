#include "host/log_text.h"

#include <cstdint>
#include <cstdio>

namespace greyd {
namespace {

bool is_control(char c) {
  const auto byte = static_cast<uint8_t>(c);
  return byte < 0x20 || byte == 0x7f;
}

bool append_short_escape(std::string& out, char c) {
  switch (c) {
    case '\n':
      out.append("\\n");
      return true;
    case '\r':
      out.append("\\r");
      return true;
    case '\t':
      out.append("\\t");
      return true;
    default:
      return false;
  }
}

}  // namespace

void append_one_line(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (!is_control(c)) {
      out.append(1, c);
    } else if (!append_short_escape(out, c)) {
      char escape[8];
      std::snprintf(escape, sizeof(escape), "\\x%02x", static_cast<unsigned>(c));
      out.append(escape);
    }
  }
}

}  // namespace greyd
