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

std::size_t find_bare_no_break_space(std::string_view line) {
  char quote = '\0';
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char before = i == 0 ? ' ' : line[i - 1];
    const bool after_blank = before == ' ' || before == '\t';
    if (quote != '\0') {
      if (line[i] == quote) quote = '\0';
    } else if (line.substr(i).starts_with(kNoBreakSpace)) {
      return i;
    } else if (line[i] == '#' && after_blank) {
      break;
    } else if (line[i] == '"' || line[i] == '\'') {
      if (after_blank || before == '[' || before == ',') quote = line[i];
    }
  }
  return std::string_view::npos;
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

std::optional<TextFault> find_space_fault(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::ptrdiff_t open_brackets = 0;  // tabs are valid inside {} and []
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const std::size_t spaces = std::min(line.find_first_not_of(' '), line.size());
    const Mark mark{number, static_cast<int>(spaces) + 1};
    if (const std::size_t at = find_bare_no_break_space(line); at != std::string_view::npos) {
      return TextFault{{number, static_cast<int>(at) + 1},
                       std::string(at == spaces ? "this line is indented with" : "this line has") +
                           " a no-break space (U+00A0)"};
    }
    const std::size_t content = line.find_first_not_of(" \t\r");
    if (content == std::string_view::npos || line[content] == '#') continue;
    if (line[spaces] == '\t' && open_brackets <= 0)
      return TextFault{mark, "this line is indented with a tab"};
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
