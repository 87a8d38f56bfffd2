// Obtains temporary AWS credentials, and renews them before they expire.
#ifndef GREY_CLI_REPOSITORY_CREDENTIAL_CACHE_H_
#define GREY_CLI_REPOSITORY_CREDENTIAL_CACHE_H_

#include <mutex>
#include <stop_token>

#include "repository/s3_settings.h"

namespace greyctl::backups {

// The output of a credential_process or a container endpoint. Throws a Failure that names `origin`,
// and never quotes the text.
AwsCredentials parse_json_credentials(const std::string& text, const char* token_field,
                                      const std::string& origin);

// Thread-safe.
class CredentialCache {
 public:
  // Makes at most one attempt. Throws Cancelled, or a Failure that passes() if a retry may succeed.
  AwsCredentials get(const S3Settings& settings, const std::stop_token& stop);
  // The next get() obtains new credentials, unless another thread has already replaced these.
  void discard(const AwsCredentials& rejected);

 private:
  std::mutex mutex_;  // Held during a renewal, so that threads share its result.
  CredentialSource source_;
  AwsCredentials current_;
  uint64_t renew_at_ms_ = 0;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_CREDENTIAL_CACHE_H_
