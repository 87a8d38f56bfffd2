// Where the AWS settings say that credentials come from.
#ifndef GREY_CLI_REPOSITORY_CREDENTIAL_SOURCE_H_
#define GREY_CLI_REPOSITORY_CREDENTIAL_SOURCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "repository/aws_config.h"

namespace greyctl::backups {

struct AwsCredentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;
  uint64_t expires_ms = 0;  // 0: never, or unknown.

  // Whether they are complete, and safe to put in a header.
  bool is_usable() const;
  bool operator==(const AwsCredentials&) const = default;
};

struct AwsRole {
  std::string arn;
  std::string session_name;
  std::string external_id;
  std::string duration_seconds;

  bool operator==(const AwsRole&) const = default;
};

struct CredentialSource {
  enum class Kind { keys, process, container, web_identity };

  Kind kind = Kind::keys;
  AwsCredentials keys = {};
  std::string command = {};     // Of a process.
  std::string url = {};         // Of a container's endpoint.
  std::string token = {};       // For that endpoint, unless there is a file.
  std::string token_file = {};  // For that endpoint, or of a web identity.
  // Each is assumed with the credentials before it. A web identity assumes the first.
  std::vector<AwsRole> roles = {};
  std::string description = {};  // For messages, such as "the container's endpoint".
  std::string warning = {};      // Empty, or names a configured source that it overrides.

  bool is_static() const { return kind == Kind::keys && roles.empty(); }
  bool operator==(const CredentialSource&) const = default;
};

// Takes the first source that is configured, or the one that GREY_S3_CREDENTIALS names. Makes no
// request. Throws Failure(kUsage) if there is no usable source.
CredentialSource find_credential_source(const AwsConfig& config);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_CREDENTIAL_SOURCE_H_
