// What the authenticators have said about a token that Grey has not issued. Does no I/O.
#ifndef GREY_SERVICE_KV_AUTHENTICATION_VERDICT_H_
#define GREY_SERVICE_KV_AUTHENTICATION_VERDICT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "grey/authenticator.h"

namespace grey::kv {

inline constexpr uint32_t kExternalIdentityLevel = 6;  // the feature level of their grants
inline constexpr std::string_view kUserPrefix = "user:";
inline constexpr std::string_view kGroupPrefix = "group:";
inline constexpr std::string_view kPluginPrefix = "plugin:";
inline constexpr std::string_view kCommonNamePrefix = "cn:";

// How long a result is used before the token is verified again.
inline constexpr uint64_t kAcceptedTokenCacheMs = 60'000;
inline constexpr uint64_t kRefusedTokenCacheMs = 2'000;
// How long an accepted token keeps working while its authenticator is unavailable.
inline constexpr uint64_t kUnverifiedTokenGraceMs = 3'600'000;

// Times are Unix times.
struct Verdict {
  AuthOutcome outcome = AuthOutcome::unavailable;
  std::string message = {};
  std::string identity = {};             // "user:NAME"
  std::vector<std::string> groups = {};  // "group:NAME"
  uint64_t expires_ms = 0;               // 0: never
  uint64_t verified_ms = 0;
  uint64_t recheck_ms = 0;

  bool is_accepted() const { return outcome == AuthOutcome::accepted; }
  bool has_expired(uint64_t now_ms) const { return expires_ms != 0 && now_ms >= expires_ms; }
  size_t memory_bytes() const;
};
using VerdictPtr = std::shared_ptr<const Verdict>;

// Whether it starts with one of the three prefixes.
bool is_external_identity(std::string_view identity);
bool is_external_name(std::string_view name);

// Validates an authenticator's result. Its message is prefixed with the name of the plugin, and is
// withheld if it quotes the token.
Verdict read_auth_result(const AuthResult& result, std::string_view plugin, std::string_view token,
                         uint64_t now_ms);

// The verdict while the token cannot be verified. `previous` may be null; if it is recent and has
// accepted the token, that stays so.
VerdictPtr unavailable_verdict(std::string message, const VerdictPtr& previous, uint64_t now_ms);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUTHENTICATION_VERDICT_H_
