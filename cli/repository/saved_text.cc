#include "repository/saved_text.h"

#include <algorithm>
#include <cctype>

namespace greyctl::backups {

std::string_view visible_part(std::string_view text) {
  // The last four: DOS end of file, no-break space, zero-width space and byte order mark.
  constexpr std::string_view kInvisible[] = {" ",    "\t",       "\r",           "\n",
                                             "\x1A", "\xC2\xA0", "\xE2\x80\x8B", "\xEF\xBB\xBF"};
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view each : kInvisible) {
      if (text.starts_with(each)) text.remove_prefix(each.size());
      if (text.ends_with(each)) text.remove_suffix(each.size());
    }
  }
  return text;
}

std::string_view without_quotes(std::string_view text) {
  const bool is_quoted =
      text.size() >= 2 && (text[0] == '"' || text[0] == '\'') && text.back() == text[0];
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

std::string ascii_lowercase(std::string_view text) {
  std::string result(text);
  for (char& c : result) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return result;
}

std::vector<std::string_view> split_at(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find_first_of(separators));
    if (!part.empty()) parts.push_back(part);
    text.remove_prefix(std::min(part.size() + 1, text.size()));
  }
  return parts;
}

}  // namespace greyctl::backups
