// What the bundled client APIs share to use grey/kv_access.h.
#ifndef GREY_COMMON_CLIENT_IDENTITY_H_
#define GREY_COMMON_CLIENT_IDENTITY_H_

#include <optional>
#include <string>
#include <string_view>

#include "grey/glue/ref.h"
#include "grey/kv_access.h"
#include "grey/net.h"

namespace grey {

// KvCaller::identity() of a client with invalid credentials.
inline constexpr char kUnknownIdentity[] = "unknown";

// The message of a denial that says nothing about the token itself.
inline constexpr char kTokenNeedsTls[] =
    "tokens are accepted only over TLS or from the node itself; enable TLS, or run greyctl access "
    "enable --allow-plaintext";

inline constexpr auto kUnauthenticated = static_cast<KvCode>(kKvUnauthenticated);
inline constexpr auto kForbidden = static_cast<KvCode>(kKvForbidden);

// A secret is this prefix and 64 of these digits.
inline constexpr std::string_view kSecretPrefix = "grey_";
inline constexpr std::string_view kSecretDigits = "0123456789abcdef";

// The first `max_bytes` of a client's text, with anything that looks like a secret masked. A secret
// is easily passed in place of a name.
std::string redact_secrets(std::string_view text, size_t max_bytes);

struct Token {
  std::string_view secret;
  std::string_view name = {};  // empty: any
};

// Signs in the client of `stream`, with its certificate if it has shown one.
Ref<KvCaller> sign_in(KvAccess* access, Stream* stream, const std::optional<Token>& token);

struct Denial {
  KvCode code;
  std::string message;
};

// As KvCaller::check(). A null caller, of a service without access control, is never denied.
std::optional<Denial> check_permission(KvCaller* caller, KvPermission permission,
                                       const char* operation, bool is_final,
                                       std::string_view key = {});

}  // namespace grey

#endif  // GREY_COMMON_CLIENT_IDENTITY_H_
