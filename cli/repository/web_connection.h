// One request at a time to S3 or a credential service, over libcurl.
#ifndef GREY_CLI_REPOSITORY_WEB_CONNECTION_H_
#define GREY_CLI_REPOSITORY_WEB_CONNECTION_H_

#include <chrono>
#include <map>
#include <stop_token>
#include <string>
#include <string_view>

namespace greyctl::backups {

struct WebRequest {
  std::string method;
  std::string url;
  std::string_view body = {};
  std::map<std::string, std::string> headers = {};  // With lowercase names.
  bool bypasses_proxy = false;
};

struct WebResponse {
  long status = 0;  // 0 without a complete response.
  std::string body;
  std::string bucket_region;
  std::string location;
  std::chrono::seconds retry_after{0};
  std::string transport_error;  // Why the status is 0.
  bool is_permanent = false;    // Retrying would not resolve the transport error.
};

// Keeps its connection open between requests. Never follows a redirect. Not thread-safe.
class WebConnection {
 public:
  WebConnection();
  ~WebConnection();
  WebConnection(const WebConnection&) = delete;
  WebConnection& operator=(const WebConnection&) = delete;

  // Throws Cancelled within a second of a stop request. An empty `ca_bundle` is the system's.
  WebResponse exchange(const WebRequest& request, const std::string& ca_bundle,
                       std::stop_token stop);

 private:
  void* handle_ = nullptr;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_WEB_CONNECTION_H_
