// HTTP and HTTPS URLs, in the canonical form that AWS signatures cover.
#ifndef GREY_CLI_REPOSITORY_WEB_URL_H_
#define GREY_CLI_REPOSITORY_WEB_URL_H_

#include <optional>
#include <string>
#include <string_view>

namespace greyctl::backups {

struct WebUrl {
  bool is_https = false;
  std::string host;       // Lowercase. An IPv6 address keeps its brackets.
  std::string authority;  // The host, and the port unless it is the default.
  std::string path;       // Begins with a slash.
  std::string query;      // Sorted by name.

  std::string origin() const { return (is_https ? "https://" : "http://") + authority; }
  std::string text() const { return origin() + path + (query.empty() ? "" : "?" + query); }
};

// Null for another scheme, a malformed host or port, or a user name.
std::optional<WebUrl> parse_web_url(std::string_view text);

// `plus` replaces each plus sign: a space in form values, and itself in paths.
std::string decode_percents(std::string_view text, char plus);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_WEB_URL_H_
