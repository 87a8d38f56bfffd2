// One signed S3 request at a time, over libcurl.
#ifndef GREY_CLI_REPOSITORY_S3_CONNECTION_H_
#define GREY_CLI_REPOSITORY_S3_CONNECTION_H_

#include <chrono>
#include <stop_token>
#include <string>
#include <string_view>

#include "repository/s3_settings.h"

namespace greyctl::backups {

struct S3Request {
  std::string method;
  // Path and query below the bucket. Older libcurl signs it as it is, so it must be canonical:
  // percent-encoded, with sorted parameters that all have a value.
  std::string target;
  std::string_view body = {};
};

struct S3Response {
  long status = 0;  // 0 without a complete response.
  std::string body;
  std::string bucket_region;
  std::chrono::seconds retry_after{0};
  std::string transport_error;  // Why the status is 0.
  bool is_permanent = false;    // Retrying would not resolve the transport error.
};

// Keeps its connection open between requests. Never follows a redirect. Not thread-safe.
class S3Connection {
 public:
  S3Connection();
  ~S3Connection();
  S3Connection(const S3Connection&) = delete;
  S3Connection& operator=(const S3Connection&) = delete;

  // Throws Cancelled within a second of a stop request.
  S3Response exchange(const S3Settings& settings, const std::string& bucket,
                      const S3Request& request, std::stop_token stop);

 private:
  void* handle_ = nullptr;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_S3_CONNECTION_H_
