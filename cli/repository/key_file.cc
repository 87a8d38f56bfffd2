#include "repository/key_file.h"

#include <algorithm>
#include <cctype>

#include "grey/common/text.h"
#include "import/utf16.h"
#include "repository/saved_text.h"

namespace greyctl::backups {
namespace {

constexpr size_t kShortestKeyFile = 32;
constexpr size_t kShortestSecret = 16;

std::string verbatim_secret(const std::string& bytes) {
  return bytes.substr(0, bytes.find_last_not_of("\r\n") + 1);
}

// Empty for a binary key, in which every byte counts.
std::string visible_secret(const std::string& bytes, const char* line_break) {
  const std::string decoded = decode_if_utf16(bytes);
  std::string text;
  for (const std::string_view line : split_at(decoded, "\r\n")) {
    const std::string_view visible = visible_part(line);
    if (!visible.empty()) text.append(text.empty() ? "" : line_break).append(visible);
  }
  const auto is_control = [](unsigned char c) { return c < ' ' && std::isspace(c) == 0; };
  if (!grey::is_utf8(text) || std::ranges::any_of(text, is_control)) return "";
  // Random bytes can pass for UTF-16, but not for UTF-16 that is mostly ASCII.
  if (decoded != bytes && 3 * text.size() > 2 * bytes.size()) return "";
  return std::string(without_quotes(text));
}

// As Windows PowerShell writes ASCII text.
std::string as_utf16_file(const std::string& text) {
  std::string bytes = "\xFF\xFE";
  for (const char c : text) bytes += {c, '\0'};
  return bytes;
}

void add_saved_forms(const std::string& text, std::vector<std::string>& secrets) {
  for (const char* before : {"", "\xEF\xBB\xBF", " ", "\t", "\n", "\r\n"}) {
    for (const char* after : {"", " ", "  ", "   ", "\t", " \t", "\xC2\xA0", "\n "}) {
      secrets.push_back(before + text + after);
    }
  }
  for (const char* after : {"", "\n", "\r\n"}) secrets.push_back(as_utf16_file(text + after));
}

}  // namespace

std::vector<std::string> secrets_in_key_file(const std::string& bytes) {
  const std::string verbatim = verbatim_secret(bytes);
  if (bytes.size() < kShortestKeyFile || verbatim.size() < kShortestSecret) return {};
  std::string text = visible_secret(bytes, "\n");
  if (text.size() < kShortestSecret) return {verbatim};
  std::vector<std::string> secrets{text, verbatim, visible_secret(bytes, "\r\n")};
  std::erase(secrets, "");  // An empty secret would accept unencrypted objects.
  add_saved_forms(text, secrets);
  add_saved_forms('"' + text + '"', secrets);
  if (text.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos) {
    secrets.push_back(ascii_lowercase(text));
    for (char& c : text) c = static_cast<char>(std::toupper(c));
    secrets.push_back(text);
  }
  return secrets;
}

}  // namespace greyctl::backups
