#include "authentication/verdict.h"

#include <algorithm>
#include <span>
#include <utility>

#include "grey/common/client_identity.h"
#include "grey/common/text.h"
#include "grey/glue/bytes.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxVerdictMessageBytes = 300;
// A shorter token could be an ordinary word of the message.
constexpr size_t kShortestWithheldToken = 8;

std::string verdict_message(const char* message, std::string_view plugin, std::string_view token) {
  std::string_view text = message ? message : "";
  if (text.empty()) return "";
  if (token.size() >= kShortestWithheldToken && text.find(token) != std::string_view::npos) {
    text = "the reason is withheld, because it quotes the token";
  }
  std::string shown = to_utf8(redact_secrets(text, kMaxVerdictMessageBytes));
  std::ranges::replace_if(
      shown, [](unsigned char c) { return c < ' '; }, ' ');
  return std::string(plugin) + ": " + shown;
}

}  // namespace

size_t Verdict::memory_bytes() const {
  size_t bytes = sizeof(Verdict) + message.size() + identity.size();
  for (const std::string& group : groups) bytes += sizeof(std::string) + group.size();
  return bytes;
}

bool is_external_identity(std::string_view identity) {
  return identity.starts_with(kUserPrefix) || identity.starts_with(kGroupPrefix) ||
         identity.starts_with(kPluginPrefix) || identity.starts_with(kCommonNamePrefix);
}

bool is_external_name(std::string_view name) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  return !name.empty() && name.size() <= kMaxExternalNameBytes && is_utf8(name) &&
         std::ranges::none_of(name, is_control);
}

Verdict read_auth_result(const AuthResult& result, std::string_view plugin, std::string_view token,
                         uint64_t now_ms) {
  const auto refusal = [&](AuthOutcome outcome, const char* message) {
    return Verdict{.outcome = outcome,
                   .message = verdict_message(message, plugin, token),
                   .recheck_ms = now_ms + kRefusedTokenCacheMs};
  };
  if (result.outcome > AuthOutcome::unavailable) {
    return refusal(AuthOutcome::rejected, "the plugin has returned an unknown outcome");
  }
  if (result.outcome != AuthOutcome::accepted) return refusal(result.outcome, result.message);
  if (!is_external_name(text_of(result.name))) {
    return refusal(AuthOutcome::rejected,
                   "the user's name must be 1 to 512 bytes of UTF-8 without control characters");
  }
  if (result.group_count > kMaxExternalGroups) {
    return refusal(AuthOutcome::rejected, "the user has more than 1024 groups");
  }
  Verdict verdict{.outcome = AuthOutcome::accepted,
                  .identity = std::string(kUserPrefix).append(text_of(result.name)),
                  .expires_ms = result.expires_ms,
                  .verified_ms = now_ms,
                  .recheck_ms = now_ms + kAcceptedTokenCacheMs};
  if (verdict.has_expired(now_ms)) return refusal(AuthOutcome::rejected, "the token has expired");
  if (verdict.expires_ms != 0)
    verdict.recheck_ms = std::min(verdict.recheck_ms, verdict.expires_ms);
  for (const ByteView group : std::span(result.groups, result.group_count)) {
    // No role can be granted to a group with an invalid name.
    if (!is_external_name(text_of(group))) continue;
    verdict.groups.push_back(std::string(kGroupPrefix).append(text_of(group)));
  }
  return verdict;
}

VerdictPtr unavailable_verdict(std::string message, const VerdictPtr& previous, uint64_t now_ms) {
  const bool stays_accepted = previous && previous->is_accepted() &&
                              !previous->has_expired(now_ms) &&
                              now_ms < previous->verified_ms + kUnverifiedTokenGraceMs;
  if (message.empty()) message = "the token cannot be verified now";
  Verdict verdict = stays_accepted ? *previous : Verdict{.message = std::move(message)};
  verdict.recheck_ms = now_ms + kRefusedTokenCacheMs;
  return std::make_shared<Verdict>(std::move(verdict));
}

}  // namespace grey::kv
