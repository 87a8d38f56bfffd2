// S3 locations, and the settings that AWS tools share.
#ifndef GREY_CLI_REPOSITORY_S3_SETTINGS_H_
#define GREY_CLI_REPOSITORY_S3_SETTINGS_H_

#include <string>
#include <string_view>

#include "endpoint.h"
#include "repository/credential_source.h"
#include "repository/web_url.h"

namespace greyctl::backups {

struct S3Location {
  std::string bucket;
  std::string prefix;  // Empty, or ends with a slash.
};

// Parses s3://BUCKET[/PREFIX]. Throws Failure(kUsage).
S3Location parse_s3_url(std::string_view url);

struct S3Settings {
  CredentialSource credentials;
  std::string region;
  std::string endpoint;  // Empty for Amazon S3.
  std::string sts_url;
  bool uses_fips = false;
  bool uses_dual_stack = false;
  std::string ca_bundle;
  std::string addressing_style;  // "path", "virtual", or anything else for the default.
  int max_attempts = 0;
};

// Reads the AWS_* variables, then the credentials and config files. Throws Failure(kUsage).
S3Settings load_s3_settings(const EnvironmentLookup& variable);

bool is_region_name(std::string_view text);

// The URL of the bucket, without a final slash.
std::string bucket_url(const S3Settings& settings, const std::string& bucket);

// Null if the redirect would drop TLS, or send the request to an unrelated host.
std::optional<WebUrl> redirect_target(const WebUrl& from, const std::string& location);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_S3_SETTINGS_H_
