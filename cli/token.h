// Finds the access token that greyctl sends with its requests.
#ifndef GREY_CLI_TOKEN_H_
#define GREY_CLI_TOKEN_H_

#include <optional>
#include <string>

#include "bearer_token.h"
#include "node_config.h"

namespace greyctl {

struct TokenFlags {
  std::optional<std::string> file;  // --token-file
  bool local = false;               // --local-token
};

// The secret from the flags, else from GREY_TOKEN, else from the file named by GREY_TOKEN_FILE.
// Empty if none is given; an empty variable counts as unset. Throws Failure(kUsage) if the source
// is unreadable or malformed.
BearerToken choose_token(const TokenFlags& flags, const EnvironmentLookup& environment);

}  // namespace greyctl

#endif  // GREY_CLI_TOKEN_H_
