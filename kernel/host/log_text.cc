#include "host/log_text.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>

#include "grey/common/control_characters.h"
#include "grey/common/text.h"

namespace greyd {
namespace {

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
  while (!text.empty()) {
    const size_t length = grey::utf8_sequence_length(text);
    if (length != 0 && grey::control_character_length(text) == 0) {
      out.append(text.substr(0, length));
    } else if (length > 1) {
      grey::append_unicode_escape(out, text.substr(0, length));
    } else if (!append_short_escape(out, text.front())) {
      char escape[8];
      std::snprintf(escape, sizeof(escape), "\\x%02x", static_cast<uint8_t>(text.front()));
      out.append(escape);
    }
    text.remove_prefix(std::max<size_t>(length, 1));
  }
}

}  // namespace greyd
