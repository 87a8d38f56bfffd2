// Token secrets. They are 256 random bits, so an unsalted, fast hash is enough to store them.
#ifndef GREY_SERVICE_KV_SECRETS_H_
#define GREY_SERVICE_KV_SECRETS_H_

#include <string>
#include <string_view>

#include "grey/common/client_identity.h"
#include "layout/access_rules.h"

namespace grey::kv {

// "grey_" and 64 hexadecimal digits. Empty if the system has no randomness to give.
std::string make_secret();
bool is_secret(std::string_view text);
TokenHash sha256(std::string_view bytes);
std::string to_hex(const TokenHash& bytes);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SECRETS_H_
