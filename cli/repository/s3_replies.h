// The XML bodies of S3 and STS responses.
#ifndef GREY_CLI_REPOSITORY_S3_REPLIES_H_
#define GREY_CLI_REPOSITORY_S3_REPLIES_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "repository/credential_source.h"
#include "repository/web_connection.h"

namespace greyctl::backups {

// One page of ListObjectsV2.
struct S3Page {
  std::vector<std::string> keys;  // Decoded.
  std::string next_token;         // Empty on the last page.
};

// Null unless `body` is a complete page. S3 can send a malformed body with status 200.
std::optional<S3Page> parse_s3_page(std::string_view body);

struct S3Error {
  std::string code;
  std::string message;
  std::string region;  // The bucket's, if the request was signed for another.
};

// All fields are empty if `body` is not an S3 or STS error, such as a proxy's page.
S3Error parse_s3_error(std::string_view body);

// A server may quote the request's token, and errors reach logs and the cluster's status.
S3Error without_token(S3Error error, const std::string& token);

// "HTTP 403 AccessDenied (MESSAGE)", or why there was no response. Safe to print.
std::string response_problem(const WebResponse& response, const S3Error& error);

// Not usable unless `body` is a complete response to `action`.
AwsCredentials parse_sts_credentials(std::string_view body, const std::string& action);

// Whether newer credentials may resolve the error.
bool rejects_credentials(const S3Error& error);

// Whether the same request may succeed after a pause.
bool is_retryable(long status, const S3Error& error);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_S3_REPLIES_H_
