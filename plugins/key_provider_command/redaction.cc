#include "redaction.h"

#include <cctype>
#include <vector>

namespace grey::key_command {
namespace {

constexpr size_t kShortestSecret = 20;  // more than the digits of a timestamp
constexpr size_t kShownBytes = 300;

// The length of a secret at the start of `text`, or 0. Its digits may be grouped or wrapped.
size_t hex_secret_length(std::string_view text) {
  size_t digits = 0;
  size_t end = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const auto c = static_cast<unsigned char>(text[at]);
    if (std::isxdigit(c) != 0) {
      ++digits;
      end = at + 1;
    } else if (at == 0 ||
               std::string_view(" \r\n:,-\\x").find(text[at]) == std::string_view::npos) {
      break;
    }
  }
  return digits >= kShortestSecret ? end : 0;
}

bool is_base64(unsigned char c) {
  return std::isalnum(c) != 0 || c == '+' || c == '/' || c == '-' || c == '_';
}

// Base64 has far more capitals and digits than a path or a name such as AccessDeniedException.
size_t base64_secret_length(std::string_view text) {
  size_t length = 0;
  size_t unusual = 0;
  for (const unsigned char c : text) {
    if (!is_base64(c)) break;
    ++length;
    if (std::isupper(c) != 0 || std::isdigit(c) != 0) ++unusual;
  }
  return length >= kShortestSecret && unusual * 4 >= length ? length : 0;
}

// The two kinds are searched separately, because they may overlap.
std::vector<bool> find_secrets(std::string_view text) {
  std::vector<bool> secret(text.size());
  for (const auto length_of : {hex_secret_length, base64_secret_length}) {
    for (size_t at = 0; at < text.size(); ++at) {
      for (size_t left = length_of(text.substr(at)); left != 0; --left) secret[at++] = true;
    }
  }
  return secret;
}

}  // namespace

std::string redact_keys(std::string_view text) {
  const std::vector<bool> secret = find_secrets(text);
  std::string line;
  for (size_t at = 0; at < text.size(); ++at) {
    const auto c = static_cast<unsigned char>(text[at]);
    if (line.size() >= kShownBytes) return line + "...";
    if (secret[at]) {
      if (at == 0 || !secret[at - 1]) line += "(redacted)";
    } else if (c > ' ') {
      line += c < 0x7F ? text[at] : '?';
    } else if (!line.empty() && line.back() != ' ') {
      line += ' ';
    }
  }
  if (line.ends_with(' ')) line.pop_back();
  return line;
}

std::string stderr_excerpt(std::string_view text) {
  unsigned char previous = 0;
  for (const unsigned char c : text) {
    const bool is_control = c < ' ' && std::isspace(c) == 0 && c != '\x1b';
    const bool continues = (c & 0xC0) == 0x80;
    const bool breaks_utf8 = continues ? previous < 0x80 : previous >= 0xC0;
    if (is_control || breaks_utf8) return "(binary output)";
    previous = c;
  }
  return redact_keys(text);
}

}  // namespace grey::key_command
