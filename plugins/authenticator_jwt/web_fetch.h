// Downloads a small document with libcurl, which is loaded on first use.
#ifndef GREY_PLUGINS_AUTHENTICATOR_JWT_WEB_FETCH_H_
#define GREY_PLUGINS_AUTHENTICATOR_JWT_WEB_FETCH_H_

#include <atomic>
#include <string>
#include <string_view>

namespace grey::jwt {

inline constexpr size_t kMaxDocumentBytes = 1 << 20;

struct Document {
  std::string text = {};
  std::string error = {};  // empty on success
};

struct WebRequest {
  std::string url;
  std::string ca_file;       // empty: the system's CAs
  std::string bearer_token;  // empty: none
};

// Whether the URL uses https, or http to a loopback address, and has no user name.
bool is_secure_url(std::string_view url);

// Empty if libcurl can be used. Call it once before other threads call fetch().
std::string load_web_client();

// Blocks for at most ten seconds, or about one after `is_cancelled` is set. It follows no redirect.
Document fetch(const WebRequest& request, const std::atomic<bool>& is_cancelled);

}  // namespace grey::jwt

#endif  // GREY_PLUGINS_AUTHENTICATOR_JWT_WEB_FETCH_H_
