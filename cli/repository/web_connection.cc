#include "repository/web_connection.h"

#include <memory>

#include "api.h"
#include "failure.h"
#include "repository/curl_library.h"
#include "repository/object_store.h"
#include "repository/system_ca.h"
#include "repository/web_url.h"
#include "version.h"

namespace greyctl::backups {
namespace {

using CurlHeaders = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

size_t append_to_body(char* data, size_t, size_t size, void* target) {
  auto& body = *static_cast<std::string*>(target);
  if (body.size() + size > kMaxObjectBytes) return 0;
  // Doubling would end at twice the size of a piece.
  if (body.size() + size > kPieceBytes / 8) body.reserve(kMaxObjectBytes);
  body.append(data, size);
  return size;
}

int abort_on_stop(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

CurlHeaders headers_for(const WebRequest& request) {
  CurlHeaders headers(nullptr, libcurl().slist_free_all);
  for (const auto& [name, value] : request.headers) {
    const std::string line = (name + ": ").append(value);
    curl_slist* longer = libcurl().slist_append(headers.get(), line.c_str());
    if (longer == nullptr) throw std::bad_alloc();
    if (!headers) headers.reset(longer);
  }
  return headers;
}

void set_connection_options(CURL* curl, std::string ca_bundle) {
  libcurl().setopt(curl, CURLOPT_USERAGENT, (std::string("greyctl/") + kVersion).c_str());
  libcurl().setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  libcurl().setopt(curl, CURLOPT_NOSIGNAL, 1L);
  libcurl().setopt(curl, CURLOPT_CONNECTTIMEOUT, 10L);
  libcurl().setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 100L);
  libcurl().setopt(curl, CURLOPT_LOW_SPEED_TIME, 30L);
  if (ca_bundle.empty() && !libcurl().has_default_ca) ca_bundle = find_system_ca_bundle();
  if (!ca_bundle.empty()) {
    libcurl().setopt(curl, CURLOPT_CAINFO, ca_bundle.c_str());
    libcurl().setopt(curl, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
}

void read_response_head(CURL* curl, WebResponse& response) {
  libcurl().getinfo(curl, CURLINFO_RESPONSE_CODE, &response.status);
  curl_off_t seconds = 0;
  libcurl().getinfo(curl, CURLINFO_RETRY_AFTER, &seconds);
  response.retry_after = std::chrono::seconds(seconds);
  const auto header = [curl](const char* name) -> std::string {
    curl_header* found = nullptr;
    return libcurl().header(curl, name, 0, CURLH_HEADER, -1, &found) == CURLHE_OK ? found->value
                                                                                  : "";
  };
  response.bucket_region = header("x-amz-bucket-region");
  response.location = header("location");
}

}  // namespace

WebConnection::WebConnection() : handle_(libcurl().init()) {
  if (handle_ == nullptr) throw Failure(kFailed, "cannot initialize libcurl");
}

WebConnection::~WebConnection() {
  libcurl().cleanup(handle_);
}

WebResponse WebConnection::exchange(const WebRequest& request, const std::string& ca_bundle,
                                    std::stop_token stop) {
  if (stop.stop_requested()) throw Cancelled();
  CURL* curl = handle_;
  const CurlHeaders headers = headers_for(request);
  WebResponse response;
  char detail[CURL_ERROR_SIZE] = "";
  set_connection_options(curl, ca_bundle);
  if (request.bypasses_proxy) libcurl().setopt(curl, CURLOPT_PROXY, "");
  libcurl().setopt(curl, CURLOPT_URL, request.url.c_str());
  libcurl().setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  libcurl().setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  if (request.method == "PUT" || request.method == "POST") {
    libcurl().setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
    libcurl().setopt(curl, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
  }
  libcurl().setopt(curl, CURLOPT_WRITEFUNCTION, append_to_body);
  libcurl().setopt(curl, CURLOPT_WRITEDATA, &response.body);
  libcurl().setopt(curl, CURLOPT_NOPROGRESS, 0L);
  libcurl().setopt(curl, CURLOPT_XFERINFOFUNCTION, abort_on_stop);
  libcurl().setopt(curl, CURLOPT_XFERINFODATA, &stop);
  libcurl().setopt(curl, CURLOPT_ERRORBUFFER, detail);
  const CURLcode result = libcurl().perform(curl);
  if (result == CURLE_OK) read_response_head(curl, response);
  libcurl().reset(curl);
  if (result == CURLE_ABORTED_BY_CALLBACK) throw Cancelled();
  if (result == CURLE_OK) return response;
  const bool is_untrusted = result == CURLE_PEER_FAILED_VERIFICATION;
  response.transport_error = parse_web_url(request.url).value_or(WebUrl()).origin() + ": ";
  response.transport_error += result == CURLE_WRITE_ERROR ? "the response is too large"
                              : detail[0] != '\0'         ? detail
                                                          : libcurl().strerror(result);
  if (is_untrusted) response.transport_error += "; set AWS_CA_BUNDLE for a private CA";
  response.is_permanent = is_untrusted || result == CURLE_WRITE_ERROR ||
                          result == CURLE_SSL_CACERT_BADFILE || result == CURLE_URL_MALFORMAT;
  return response;
}

}  // namespace greyctl::backups
