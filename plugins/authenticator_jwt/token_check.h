// Validates a signed JSON Web Token (RFC 7519) by the practices of RFC 8725. Does no I/O.
#ifndef GREY_PLUGINS_AUTHENTICATOR_JWT_TOKEN_CHECK_H_
#define GREY_PLUGINS_AUTHENTICATOR_JWT_TOKEN_CHECK_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "grey/glue/authenticator_plugin.h"
#include "key_set.h"

namespace grey::jwt {

struct TokenRules {
  std::string issuer;
  std::string audience;
  std::string subject_claim = "sub";
  std::string groups_claim = "groups";
};

struct TokenCheck {
  Authentication result;
  bool lacks_key = false;  // newer keys could change the result
};

// No message quotes the token or its claims.
TokenCheck check_token(std::string_view token, const TokenRules& rules, const KeySet& keys,
                       uint64_t now_ms);

}  // namespace grey::jwt

#endif  // GREY_PLUGINS_AUTHENTICATOR_JWT_TOKEN_CHECK_H_
