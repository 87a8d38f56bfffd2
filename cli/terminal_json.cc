#include "terminal_json.h"

#include <string_view>

#include "grey/common/control_characters.h"

namespace greyctl {
namespace {

// How many bytes at the end may be the start of a control character, which has at most three.
size_t unfinished_tail(std::string_view text) {
  if (text.ends_with("\xE2\x80") || text.ends_with("\xE2\x81")) return 2;
  return text.ends_with('\xC2') || text.ends_with('\xD8') || text.ends_with('\xE2') ? 1 : 0;
}

}  // namespace

std::streamsize TerminalJsonBuffer::xsputn(const char* bytes, std::streamsize count) {
  held_.append(bytes, static_cast<size_t>(count));
  const size_t complete = held_.size() - unfinished_tail(held_);
  std::string escaped;
  grey::append_json_without_controls(escaped, std::string_view(held_).substr(0, complete));
  held_.erase(0, complete);
  return out_ << escaped ? count : 0;
}

TerminalJsonBuffer::int_type TerminalJsonBuffer::overflow(int_type byte) {
  if (byte == traits_type::eof()) return 0;
  const char character = traits_type::to_char_type(byte);
  return xsputn(&character, 1) == 1 ? byte : traits_type::eof();
}

}  // namespace greyctl
