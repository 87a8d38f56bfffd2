#include "repository/web_url.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "encoding.h"
#include "repository/saved_text.h"

namespace greyctl::backups {
namespace {

std::string canonical_url_part(std::string_view text, char plus) {
  const std::string bytes = decode_percents(text, plus);
  return bytes == "." || bytes == ".." ? bytes : percent_encode(bytes);
}

std::string canonical_url_path(std::string_view path) {
  std::string result;
  for (const std::string_view segment : split_at(path, "/")) {
    result += "/" + canonical_url_part(segment, '+');
  }
  return path.empty() || path.ends_with('/') ? result + "/" : result;
}

std::string canonical_url_query(std::string_view query) {
  std::map<std::string, std::string> parameters;
  for (const std::string_view parameter : split_at(query, "&")) {
    const std::string_view name = parameter.substr(0, parameter.find('='));
    const std::string_view value = parameter.substr(std::min(name.size() + 1, parameter.size()));
    parameters[canonical_url_part(name, ' ')] = canonical_url_part(value, ' ');
  }
  std::string result;
  for (const auto& [name, value] : parameters) {
    result.append(result.empty() ? "" : "&").append(name).append("=").append(value);
  }
  return result;
}

}  // namespace

std::optional<WebUrl> parse_web_url(std::string_view text) {
  constexpr size_t kNone = std::string::npos;
  WebUrl url;
  url.is_https = text.starts_with("https://");
  if (!url.is_https && !text.starts_with("http://")) return std::nullopt;
  text.remove_prefix(text.find("//") + 2);
  const std::string authority = ascii_lowercase(text.substr(0, text.find_first_of("/?")));
  text.remove_prefix(authority.size());
  url.host = authority.substr(
      0, authority.starts_with('[') ? authority.find(']') + 1 : authority.find(':'));
  const std::string port = authority.substr(url.host.size());
  const auto is_foreign = [](unsigned char c) {
    return c <= ' ' || c == '@' || c == '#' || c == '\\';
  };
  if (url.host.empty() || std::ranges::any_of(url.host, is_foreign)) return std::nullopt;
  if (!port.empty() && (port[0] != ':' || port.find_first_not_of("0123456789", 1) != kNone)) {
    return std::nullopt;
  }
  url.authority = port == (url.is_https ? ":443" : ":80") ? url.host : authority;
  const size_t question = text.find('?');
  url.path = canonical_url_path(text.substr(0, question));
  if (question != kNone) url.query = canonical_url_query(text.substr(question + 1));
  return url;
}

std::string decode_percents(std::string_view text, char plus) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    const char* digits = text.data() + i + 1;
    unsigned char byte = 0;
    if (text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      bytes += static_cast<char>(byte);
      i += 2;
    } else {
      bytes += text[i] == '+' ? plus : text[i];
    }
  }
  return bytes;
}

}  // namespace greyctl::backups
