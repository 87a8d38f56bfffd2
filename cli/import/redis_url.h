// redis:// URLs.
#ifndef GREY_CLI_IMPORT_REDIS_URL_H_
#define GREY_CLI_IMPORT_REDIS_URL_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "endpoint.h"

namespace greyctl {

struct RedisUrl {
  Endpoint server;
  std::string user;      // Empty: the default user.
  std::string password;  // Empty: no authentication.
  uint32_t database = 0;

  // Without the credentials.
  std::string name() const;
};

// Parses redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]. As in redis-cli, the credentials are
// percent-decoded, and without a colon they are the password. Throws Failure(kUsage) with a
// message that quotes no part of the URL.
RedisUrl parse_redis_url(std::string_view url);

// The message with the credentials of a Redis URL masked, for errors that quote an argument.
std::string redact_redis_password(std::string message);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_REDIS_URL_H_
