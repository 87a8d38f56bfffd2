#include "token_check.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <cctype>
#include <optional>
#include <utility>
#include <vector>

#include "jose_encoding.h"

namespace grey::jwt {
namespace {

// The issuer's clock may be ahead, and a new token is used at once. Expiry has no such tolerance.
constexpr uint64_t kNotBeforeToleranceMs = 60'000;

struct ParsedToken {
  boost::json::object header;
  boost::json::object claims;
  std::string_view signed_text;
  std::string signature;
};

std::optional<boost::json::object> decode_object(std::string_view part) {
  const std::optional<std::string> text = from_base64url(part);
  return text ? parse_object(*text) : std::nullopt;
}

std::optional<ParsedToken> parse_token(std::string_view token) {
  if (std::ranges::count(token, '.') != 2) return std::nullopt;
  const size_t first = token.find('.');
  const size_t second = token.rfind('.');
  auto header = decode_object(token.substr(0, first));
  auto claims = decode_object(token.substr(first + 1, second - first - 1));
  auto signature = from_base64url(token.substr(second + 1));
  if (!header || !claims || !signature) return std::nullopt;
  return ParsedToken{std::move(*header), std::move(*claims), token.substr(0, second),
                     std::move(*signature)};
}

// An issuer signs other kinds of token, such as logout events, with the same keys.
bool has_credential_type(const boost::json::object& header) {
  if (!header.contains("typ")) return true;
  std::string type(string_member(header, "typ").value_or(""));
  for (char& c : type) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (type.starts_with("application/")) type.erase(0, type.find('/') + 1);
  return type == "jwt" || type == "at+jwt" || type == "jose";
}

// Nothing if the claim is missing or no number.
std::optional<uint64_t> time_claim_ms(const boost::json::object& claims, std::string_view name) {
  constexpr double kLatestSeconds = 253'402'300'799;  // the end of the year 9999
  const boost::json::value* claim = claims.if_contains(name);
  if (!claim || !claim->is_number()) return std::nullopt;
  return static_cast<uint64_t>(std::clamp(claim->to_number<double>(), 0.0, kLatestSeconds) * 1000);
}

// Nothing if the claim is malformed.
std::optional<std::vector<std::string>> groups_of(const boost::json::object& claims,
                                                  const std::string& name) {
  std::vector<std::string> groups;
  const boost::json::value* claim = name.empty() ? nullptr : claims.if_contains(name);
  if (!claim || claim->is_null()) return groups;
  const boost::json::array items =
      claim->is_array() ? claim->get_array() : boost::json::array(1, *claim);
  for (const boost::json::value& item : items) {
    if (!item.is_string()) return std::nullopt;
    groups.emplace_back(item.get_string());
  }
  return groups;
}

Authentication check_claims(const boost::json::object& claims, const TokenRules& rules,
                            uint64_t now_ms) {
  const boost::json::value* audience = claims.if_contains("aud");
  if (!audience || !is_or_contains(*audience, rules.audience)) {
    return Authentication::rejected("the token is meant for another audience than " +
                                    rules.audience);
  }
  const std::optional<uint64_t> expires_ms = time_claim_ms(claims, "exp");
  if (!expires_ms)
    return Authentication::rejected("the token has no expiry time (exp) that is a number");
  if (now_ms >= *expires_ms) return Authentication::rejected("the token has expired");
  if (claims.contains("nbf") &&
      time_claim_ms(claims, "nbf").value_or(UINT64_MAX) > now_ms + kNotBeforeToleranceMs) {
    return Authentication::rejected("the token is not valid yet (nbf); check the clocks");
  }
  const std::string_view subject = string_member(claims, rules.subject_claim).value_or("");
  if (subject.empty()) {
    return Authentication::rejected("the token lacks the claim " + rules.subject_claim +
                                    ", or it is not a string");
  }
  // Some issuers let their users enter any address.
  const boost::json::value* is_verified = claims.if_contains("email_verified");
  if (rules.subject_claim == "email" && is_verified && *is_verified != true) {
    return Authentication::rejected("the token's email address is not verified");
  }
  std::optional<std::vector<std::string>> groups = groups_of(claims, rules.groups_claim);
  if (!groups) {
    return Authentication::rejected("the claim " + rules.groups_claim +
                                    " is not a list of strings");
  }
  return Authentication::accepted(std::string(subject), std::move(*groups), *expires_ms);
}

}  // namespace

// The headers jku, jwk, x5u and x5c are ignored: keys come only from the configured source.
TokenCheck check_token(std::string_view token, const TokenRules& rules, const KeySet& keys,
                       uint64_t now_ms) {
  const std::optional<ParsedToken> parsed = parse_token(token);
  if (!parsed) {
    return {Authentication::unrecognized(token.starts_with("eyJ") ? "the token is malformed" : "")};
  }
  if (string_member(parsed->claims, "iss") != rules.issuer) {
    return {Authentication::unrecognized("the token is from another issuer than " + rules.issuer)};
  }
  const boost::json::object& header = parsed->header;
  const auto algorithm = algorithm_named(string_member(header, "alg").value_or(""));
  if (!algorithm) return {Authentication::rejected("the token is not signed with RS256 or ES256")};
  if (header.contains("crit")) {
    return {Authentication::rejected("the token requires an unsupported extension (crit)")};
  }
  if (!has_credential_type(header)) {
    return {Authentication::rejected("the token's type (typ) is not that of a credential")};
  }
  switch (keys.verify(*algorithm, string_member(header, "kid"), parsed->signed_text,
                      parsed->signature)) {
    case KeySet::Signature::valid:
      return {check_claims(parsed->claims, rules, now_ms)};
    case KeySet::Signature::no_key:
      return {Authentication::rejected("the token is signed with an unknown key"), true};
    case KeySet::Signature::removed_key:
      return {
          Authentication::rejected("the token is signed with a key that the issuer has removed")};
    case KeySet::Signature::invalid:
      break;
  }
  return {Authentication::rejected("the token's signature is invalid"), true};
}

}  // namespace grey::jwt
