#include "repository/s3_connection.h"

#include <memory>
#include <vector>

#include "api.h"
#include "failure.h"
#include "repository/curl_library.h"
#include "repository/digest.h"
#include "repository/object_store.h"
#include "repository/system_ca.h"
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

// Buckets with Object Lock require it. Empty where OpenSSL forbids MD5.
std::string content_md5(std::string_view body) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(body.data(), body.size(), digest, &size, EVP_md5(), nullptr) != 1) return "";
  unsigned char text[2 * EVP_MAX_MD_SIZE];
  EVP_EncodeBlock(text, digest, static_cast<int>(size));
  return reinterpret_cast<const char*>(text);
}

CurlHeaders headers_for(const S3Settings& settings, const S3Request& request) {
  std::vector<std::string> lines{"x-amz-content-sha256: " +
                                 hex_of(Sha256().add(request.body).finish())};
  if (!settings.session_token.empty()) {
    lines.push_back("x-amz-security-token: " + settings.session_token);
  }
  if (request.method == "PUT") {
    lines.emplace_back("Content-Type: application/octet-stream");
    const std::string md5 = content_md5(request.body);
    if (!md5.empty()) lines.push_back("Content-MD5: " + md5);
  }
  CurlHeaders headers(nullptr, libcurl().slist_free_all);
  for (const std::string& line : lines) {
    curl_slist* longer = libcurl().slist_append(headers.get(), line.c_str());
    if (longer == nullptr) throw std::bad_alloc();
    if (!headers) headers.reset(longer);
  }
  return headers;
}

void set_connection_options(CURL* curl, const S3Settings& settings) {
  libcurl().setopt(curl, CURLOPT_AWS_SIGV4, ("aws:amz:" + settings.region + ":s3").c_str());
  libcurl().setopt(curl, CURLOPT_USERNAME, settings.access_key.c_str());
  libcurl().setopt(curl, CURLOPT_PASSWORD, settings.secret_key.c_str());
  libcurl().setopt(curl, CURLOPT_USERAGENT, (std::string("greyctl/") + kVersion).c_str());
  libcurl().setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  libcurl().setopt(curl, CURLOPT_NOSIGNAL, 1L);
  libcurl().setopt(curl, CURLOPT_CONNECTTIMEOUT, 10L);
  libcurl().setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 100L);
  libcurl().setopt(curl, CURLOPT_LOW_SPEED_TIME, 30L);
  std::string ca_bundle = settings.ca_bundle;
  if (ca_bundle.empty() && !libcurl().has_default_ca) ca_bundle = find_system_ca_bundle();
  if (!ca_bundle.empty()) {
    libcurl().setopt(curl, CURLOPT_CAINFO, ca_bundle.c_str());
    libcurl().setopt(curl, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
}

void read_response_head(CURL* curl, S3Response& response) {
  libcurl().getinfo(curl, CURLINFO_RESPONSE_CODE, &response.status);
  curl_off_t seconds = 0;
  libcurl().getinfo(curl, CURLINFO_RETRY_AFTER, &seconds);
  response.retry_after = std::chrono::seconds(seconds);
  curl_header* region = nullptr;
  if (libcurl().header(curl, "x-amz-bucket-region", 0, CURLH_HEADER, -1, &region) == CURLHE_OK) {
    response.bucket_region = region->value;
  }
}

}  // namespace

S3Connection::S3Connection() : handle_(libcurl().init()) {
  if (handle_ == nullptr) throw Failure(kFailed, "cannot initialize libcurl");
}

S3Connection::~S3Connection() {
  libcurl().cleanup(handle_);
}

S3Response S3Connection::exchange(const S3Settings& settings, const std::string& bucket,
                                  const S3Request& request, std::stop_token stop) {
  if (stop.stop_requested()) throw Cancelled();
  CURL* curl = handle_;
  const std::string base_url = bucket_url(settings, bucket);
  const CurlHeaders headers = headers_for(settings, request);
  S3Response response;
  char detail[CURL_ERROR_SIZE] = "";
  set_connection_options(curl, settings);
  libcurl().setopt(curl, CURLOPT_URL, (base_url + request.target).c_str());
  libcurl().setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  libcurl().setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  if (request.method == "PUT") {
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
  response.transport_error = base_url + ": ";
  response.transport_error += result == CURLE_WRITE_ERROR ? "the response is too large"
                              : detail[0] != '\0'         ? detail
                                                          : libcurl().strerror(result);
  if (is_untrusted) response.transport_error += "; set AWS_CA_BUNDLE for a private CA";
  response.is_permanent = is_untrusted || result == CURLE_WRITE_ERROR ||
                          result == CURLE_SSL_CACERT_BADFILE || result == CURLE_URL_MALFORMAT;
  return response;
}

}  // namespace greyctl::backups
