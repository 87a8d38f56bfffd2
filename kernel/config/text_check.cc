#include "config/text_check.h"

#include <algorithm>

#include "grey/common/text.h"

namespace greyd {
namespace {

unsigned char byte_at(std::string_view text, std::size_t i) {
  return static_cast<unsigned char>(text[i]);
}

bool is_control(unsigned char byte) {
  return byte < 0x20 || byte == 0x7f;
}

}  // namespace

std::optional<TextFault> find_text_fault(std::string_view text) {
  Mark mark{1, 1};
  for (std::size_t i = 0; i < text.size();) {
    const unsigned char byte = byte_at(text, i);
    const std::size_t length = grey::utf8_sequence_length(text.substr(i));
    if (length == 0) return TextFault{mark, "a byte that is not UTF-8"};
    if (is_control(byte) && byte != '\t' && byte != '\n' && byte != '\r') {
      return TextFault{mark, "a control character"};
    }
    if (byte == '\n') {
      ++mark.line;
      mark.column = 1;
    } else {
      mark.column += static_cast<int>(length);
    }
    i += length;
  }
  return std::nullopt;
}

std::optional<TextFault> find_indentation_fault(std::string_view text) {
  constexpr std::string_view kNoBreakSpace = "\xc2\xa0";
  std::ptrdiff_t open_brackets = 0;  // tabs are valid inside {} and []
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const std::size_t spaces = std::min(line.find_first_not_of(' '), line.size());
    const Mark mark{number, static_cast<int>(spaces) + 1};
    if (line.substr(spaces).starts_with(kNoBreakSpace)) {
      return TextFault{mark, "a no-break space (U+00A0)"};
    }
    const std::size_t content = line.find_first_not_of(" \t\r");
    if (content == std::string_view::npos || line[content] == '#') continue;
    if (line[spaces] == '\t' && open_brackets <= 0) return TextFault{mark, "a tab"};
    open_brackets += std::ranges::count(line, '{') + std::ranges::count(line, '[') -
                     std::ranges::count(line, '}') - std::ranges::count(line, ']');
  }
  return std::nullopt;
}

bool has_control_character(std::string_view text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return is_control(static_cast<unsigned char>(c)); });
}

}  // namespace greyd
