#include "web_fetch.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <dlfcn.h>
#include <unistd.h>

#include <array>
#include <memory>

namespace grey::jwt {
namespace {

constexpr long kFetchTimeoutMs = 10'000;

struct Curl {
  std::string error;
  bool has_default_ca = false;
  decltype(&curl_easy_init) init = nullptr;
  decltype(&curl_easy_cleanup) cleanup = nullptr;
  decltype(&curl_easy_setopt) set = nullptr;
  decltype(&curl_easy_perform) perform = nullptr;
  decltype(&curl_easy_getinfo) get = nullptr;
  decltype(&curl_easy_strerror) describe = nullptr;
};

Curl open_curl() {
  Curl curl;
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (!library) return {.error = ::dlerror()};
  const auto find = [&]<typename Function>(const char* name, Function& function) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    if (!function) curl.error = std::string("libcurl lacks ") + name;
  };
  decltype(&curl_global_init) global_init = nullptr;
  decltype(&curl_version_info) version_info = nullptr;
  find("curl_global_init", global_init);
  find("curl_version_info", version_info);
  find("curl_easy_init", curl.init);
  find("curl_easy_cleanup", curl.cleanup);
  find("curl_easy_setopt", curl.set);
  find("curl_easy_perform", curl.perform);
  find("curl_easy_getinfo", curl.get);
  find("curl_easy_strerror", curl.describe);
  if (!curl.error.empty()) return curl;
  if (global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return {.error = "libcurl failed to start"};
  const curl_version_info_data* version = version_info(CURLVERSION_NOW);
  // Older versions do not tell, and the distributions' builds have defaults.
  curl.has_default_ca = version->age < CURLVERSION_SEVENTH || version->cainfo || version->capath;
  return curl;
}

const Curl& loaded_curl() {
  static const Curl curl = open_curl();
  return curl;
}

// For the libcurl of the portable release, which knows no distribution's paths.
const char* find_system_ca_file() {
  for (const char* path :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (::access(path, R_OK) == 0) return path;
  }
  return nullptr;
}

std::string_view authority_of(std::string_view url) {
  url.remove_prefix(url.find("://") + 3);
  return url.substr(0, url.find_first_of("/?#"));
}

bool is_loopback_authority(std::string_view authority) {
  if (authority == "[::1]" || authority.starts_with("[::1]:")) return true;
  const std::string host(authority.substr(0, authority.find(':')));
  in_addr address{};
  return host == "localhost" ||
         (host.starts_with("127.") && ::inet_pton(AF_INET, host.c_str(), &address) == 1);
}

size_t append_response(char* bytes, size_t /*item_size*/, size_t size, void* text) {
  auto* body = static_cast<std::string*>(text);
  if (body->size() + size > kMaxDocumentBytes) return 0;
  body->append(bytes, size);
  return size;
}

int report_cancellation(void* is_cancelled, curl_off_t /*to_receive*/, curl_off_t /*received*/,
                        curl_off_t /*to_send*/, curl_off_t /*sent*/) {
  return *static_cast<const std::atomic<bool>*>(is_cancelled) ? 1 : 0;
}

void set_credentials(const Curl& curl, CURL* transfer, const WebRequest& request) {
  const char* ca_file = !request.ca_file.empty() ? request.ca_file.c_str()
                        : curl.has_default_ca    ? nullptr
                                                 : find_system_ca_file();
  if (ca_file) {
    curl.set(transfer, CURLOPT_CAINFO, ca_file);
    curl.set(transfer, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (request.bearer_token.empty()) return;
  curl.set(transfer, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
  curl.set(transfer, CURLOPT_XOAUTH2_BEARER, request.bearer_token.c_str());
}

}  // namespace

bool is_secure_url(std::string_view url) {
  const bool is_encrypted = url.starts_with("https://");
  if (!is_encrypted && !url.starts_with("http://")) return false;
  for (const unsigned char c : url) {
    if (c <= ' ' || c >= 0x7f || c == '\\') return false;
  }
  const std::string_view authority = authority_of(url);
  if (authority.empty() || authority.find('@') != std::string_view::npos) return false;
  return is_encrypted || is_loopback_authority(authority);
}

std::string load_web_client() {
  return loaded_curl().error;
}

Document fetch(const WebRequest& request, const std::atomic<bool>& is_cancelled) {
  if (!is_secure_url(request.url)) return {.error = "the URL must use https"};
  const Curl& curl = loaded_curl();
  if (!curl.error.empty()) return {.error = curl.error};
  Document document;
  std::array<char, CURL_ERROR_SIZE> detail{};
  const std::unique_ptr<CURL, void (*)(CURL*)> owner(curl.init(), curl.cleanup);
  CURL* transfer = owner.get();
  if (!transfer) return {.error = "libcurl cannot start a transfer"};
  curl.set(transfer, CURLOPT_URL, request.url.c_str());
  curl.set(transfer, CURLOPT_NOSIGNAL, 1L);
  curl.set(transfer, CURLOPT_TIMEOUT_MS, kFetchTimeoutMs);
  curl.set(transfer, CURLOPT_USERAGENT, "greyd");
  curl.set(transfer, CURLOPT_ERRORBUFFER, detail.data());
  curl.set(transfer, CURLOPT_WRITEFUNCTION, append_response);
  curl.set(transfer, CURLOPT_WRITEDATA, &document.text);
  curl.set(transfer, CURLOPT_NOPROGRESS, 0L);
  curl.set(transfer, CURLOPT_XFERINFOFUNCTION, report_cancellation);
  curl.set(transfer, CURLOPT_XFERINFODATA, &is_cancelled);
  if (is_loopback_authority(authority_of(request.url))) curl.set(transfer, CURLOPT_PROXY, "");
  set_credentials(curl, transfer, request);

  const CURLcode result = curl.perform(transfer);
  if (result == CURLE_WRITE_ERROR) return {.error = "the response exceeds 1 MiB"};
  if (result != CURLE_OK) return {.error = detail[0] ? detail.data() : curl.describe(result)};
  long status = 0;
  curl.get(transfer, CURLINFO_RESPONSE_CODE, &status);
  if (status != 200) return {.error = "HTTP status " + std::to_string(status)};
  return document;
}

}  // namespace grey::jwt
