#include "key_source.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include "grey/common/text.h"
#include "jose_encoding.h"

namespace grey::jwt {
namespace {

Document read_small_file(const std::string& path) {
  const auto failure = [](int error) {
    return Document{.error = std::generic_category().message(error)};
  };
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return failure(errno);
  Document document;
  std::array<char, 8192> piece{};
  ssize_t size = 0;
  while (document.text.size() <= kMaxDocumentBytes &&
         (size = ::read(file, piece.data(), piece.size())) > 0) {
    document.text.append(piece.data(), static_cast<size_t>(size));
  }
  if (size < 0) document = failure(errno);
  ::close(file);
  return document.text.size() > kMaxDocumentBytes ? Document{.error = "it exceeds 1 MiB"}
                                                  : document;
}

// The file is read for each fetch, because Kubernetes replaces it.
Document read_bearer_token(const std::string& path) {
  if (path.empty()) return {};
  Document token = read_small_file(path);
  if (!token.error.empty()) return {.error = "cannot read " + path + ": " + token.error};
  token.text.erase(token.text.find_last_not_of(" \t\r\n") + 1);
  const auto is_printable = [](unsigned char c) { return c > ' ' && c < 0x7f; };
  if (!token.text.empty() && std::ranges::all_of(token.text, is_printable)) return token;
  return {.error = path + " does not contain a token"};
}

// Returns the URL of the key set.
Document discover_key_url(const WebRequest& request, const std::string& issuer,
                          const std::atomic<bool>& is_cancelled) {
  constexpr size_t kShownBytes = 200;
  const Document found = fetch(request, is_cancelled);
  if (!found.error.empty()) return {.error = found.error};
  const auto configuration = parse_object(found.text);
  if (!configuration) return {.error = "the response is not a JSON object"};
  const std::string_view named = string_member(*configuration, "issuer").value_or("");
  if (named != issuer) {
    return {.error = "it describes the issuer " + json_string(named.substr(0, kShownBytes))};
  }
  const std::string url(string_member(*configuration, "jwks_uri").value_or(""));
  // A remote issuer must not direct the node to a plaintext service on its own machine.
  const bool is_downgrade = issuer.starts_with("https://") && !url.starts_with("https://");
  if (is_downgrade || !is_secure_url(url)) return {.error = "its jwks_uri is not an https URL"};
  return {.text = url};
}

std::string first_url(const KeySource& source) {
  if (!source.jwks_url.empty()) return source.jwks_url;
  const std::string& issuer = source.issuer;
  return issuer.substr(0, issuer.find_last_not_of('/') + 1) + "/.well-known/openid-configuration";
}

std::string without_query(const std::string& url) {
  return url.substr(0, url.find('?'));
}

}  // namespace

std::string KeySource::name() const {
  return is_remote() ? without_query(first_url(*this)) : jwks_file;
}

std::string KeySource::problem() const {
  if (!jwks_file.empty()) return jwks_url.empty() ? "" : "set either jwks_file or jwks_url";
  if (!is_secure_url(first_url(*this))) {
    return jwks_url.empty()
               ? "issuer must be an https URL without a user name, unless jwks_file or jwks_url is "
                 "set"
               : "jwks_url must be an https URL without a user name, or an http URL on loopback";
  }
  const std::string error = load_web_client();
  return error.empty() ? "" : "install libcurl to fetch the keys, or set jwks_file: " + error;
}

Document KeySource::read(const std::atomic<bool>& is_cancelled) const {
  if (!is_remote()) return read_small_file(jwks_file);
  Document token = read_bearer_token(token_file);
  if (!token.error.empty()) return token;
  WebRequest request{first_url(*this), ca_file, token.text};
  if (!jwks_url.empty()) return fetch(request, is_cancelled);
  Document url = discover_key_url(request, issuer, is_cancelled);
  if (!url.error.empty()) return url;
  request.url = url.text;
  Document keys = fetch(request, is_cancelled);
  if (!keys.error.empty()) keys.error = without_query(request.url) + ": " + keys.error;
  return keys;
}

}  // namespace grey::jwt
