#include "access/rule_edits.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "access/secrets.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "grey/glue/duration.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxAccessNameBytes = 64;
constexpr size_t kMaxCertificateNameBytes = 253;
constexpr size_t kMaxPrefixBytes = 1024;
constexpr size_t kMaxPrefixes = 64;  // of one role, for reading and for writing
constexpr int64_t kMaxRate = 10'000'000;
constexpr uint64_t kMaxTokenTtlMs = uint64_t{100} * 366 * 24 * 3'600'000;
constexpr uint64_t kDefaultOverlapMs = 3'600'000;
constexpr uint64_t kMaxOverlapMs = uint64_t{90} * 24 * 3'600'000;
constexpr size_t kMaxReplacedSecrets = 8;  // of one token

[[noreturn]] void reject(std::string message) {
  throw EditError{400, std::move(message)};
}

std::string shown(std::string_view text) {
  return json_string(redact_secrets(text, kMaxAccessNameBytes));
}

std::string checked_name(std::string name) {
  const auto is_alphanumeric = [](unsigned char c) { return c < 0x80 && std::isalnum(c) != 0; };
  const auto is_allowed = [&](char c) {
    return is_alphanumeric(c) || c == '.' || c == '_' || c == '-';
  };
  if (name.empty() || name.size() > kMaxAccessNameBytes || !is_alphanumeric(name.front()) ||
      !std::all_of(name.begin(), name.end(), is_allowed)) {
    reject("invalid name " + shown(name) +
           ": use 1 to 64 letters, digits, '.', '_' and '-', starting with a letter or digit");
  }
  return name;
}

std::string checked_identity(std::string identity) {
  if (identity == kAnonymous) return identity;
  if (is_external_identity(identity)) {
    if (is_external_name(std::string_view(identity).substr(identity.find(':') + 1)))
      return identity;
    reject("invalid identity " + shown(identity) +
           ": the name must be 1 to 512 bytes of UTF-8 without control characters");
  }
  std::string_view name = identity;
  name.remove_prefix(name.starts_with("cert:") ? 5 : name.size());
  if (name.starts_with("*.")) name.remove_prefix(2);
  const auto is_invalid = [](unsigned char c) { return c < ' ' || c == 0x7f || c == '*'; };
  if (name.empty() || name.size() > kMaxCertificateNameBytes ||
      std::any_of(name.begin(), name.end(), is_invalid)) {
    reject("invalid identity " + shown(identity) +
           ": use anonymous, cert:NAME, cert:*.DOMAIN, cn:NAME, user:NAME, group:NAME or "
           "plugin:NAME; a token gets its roles when it is created");
  }
  for (char& c : identity) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return identity;
}

NameSet checked_prefixes(const std::string& name, const std::vector<std::string>& texts,
                         const std::vector<std::string>& base64) {
  NameSet prefixes(texts.begin(), texts.end());
  for (const std::string& encoded : base64) {
    const auto prefix = from_base64(encoded);
    if (!prefix) reject("\"" + name + "_base64\" must be a list of base64 strings");
    prefixes.insert(*prefix);
  }
  const auto is_long = [](const std::string& prefix) { return prefix.size() > kMaxPrefixBytes; };
  if (prefixes.size() > kMaxPrefixes || std::any_of(prefixes.begin(), prefixes.end(), is_long)) {
    reject("a role has at most 64 " + name + " prefixes of 1024 bytes each");
  }
  return prefixes;
}

NameSet checked_roles(const std::vector<std::string>& names) {
  NameSet roles(names.begin(), names.end());
  if (roles.empty()) reject("\"roles\" must name at least one role");
  return roles;
}

void require_roles(const AccessRules& rules, const NameSet& roles) {
  for (const std::string& role : roles) {
    if (role == kAdminRole || rules.roles.contains(role)) continue;
    reject("unknown role " + shown(role) + "; create it with greyctl access role set");
  }
}

std::string checked_custom_role(const std::string& name) {
  if (name == kAdminRole) reject("the role admin is built in and cannot be changed");
  return checked_name(name);
}

// 0 if no TTL is given.
uint64_t token_expiry_ms(const std::optional<std::string>& ttl, uint64_t now_ms) {
  if (!ttl) return 0;
  const auto ttl_ms = parse_duration_ms(*ttl, kMaxTokenTtlMs);
  if (!ttl_ms || *ttl_ms == 0)
    reject("the TTL must be a positive duration such as 12h or 90d, and at most 100 years");
  return now_ms + *ttl_ms;
}

uint64_t token_overlap_ms(const std::optional<std::string>& overlap) {
  if (!overlap) return kDefaultOverlapMs;
  const std::string& text = *overlap;
  const auto overlap_ms = parse_duration_ms(text == "0" ? "0s" : text, kMaxOverlapMs);
  if (!overlap_ms) reject("the overlap must be 0 or a duration such as 10m or 1h, and at most 90d");
  return *overlap_ms;
}

// The hash of a secret that the client has chosen, or else `otherwise`.
TokenHash chosen_secret_hash(const std::optional<std::string>& hex, const TokenHash& otherwise) {
  if (!hex) return otherwise;
  const std::string& text = *hex;
  TokenHash hash{};
  if (text.size() != 2 * hash.size() || text.find_first_not_of(kSecretDigits) != text.npos) {
    reject("\"secret_sha256\" must be 64 lowercase hexadecimal digits");
  }
  for (size_t i = 0; i < hash.size(); ++i) {
    hash[i] = static_cast<uint8_t>(16 * kSecretDigits.find(text[2 * i]) +
                                   kSecretDigits.find(text[2 * i + 1]));
  }
  if (hash == sha256("")) reject("\"secret_sha256\" is the hash of an empty secret");
  return hash;
}

// Earlier secrets keep their overlap, or get the shorter one. If the response to a rotation is
// lost, repeating it therefore does not cut off the clients that have the deployed secret.
void replace_secret(TokenRecord* token, const NewToken& fresh, uint64_t overlap_ms) {
  uint64_t end_ms = fresh.now_ms + overlap_ms;
  if (token->expires_ms != 0) end_ms = std::min(end_ms, token->expires_ms);
  token->replaced.emplace(std::exchange(token->hash, fresh.hash), end_ms);
  for (auto& [hash, until_ms] : token->replaced) until_ms = std::min(until_ms, end_ms);
}

bool has_admin(const AccessRules& rules, uint64_t now_ms) {
  const auto is_admin_token = [now_ms](const auto& token) {
    return token.second.roles.contains(kAdminRole) && !token.second.expired(now_ms);
  };
  const auto is_admin_grant = [](const auto& grant) {
    return grant.second.contains(kAdminRole) && !grant.first.starts_with(kPluginPrefix);
  };
  return std::any_of(rules.tokens.begin(), rules.tokens.end(), is_admin_token) ||
         std::any_of(rules.grants.begin(), rules.grants.end(), is_admin_grant);
}

}  // namespace

RuleEdit rule_edit(const action::SetRole& arguments) {
  Role role{checked_prefixes("read", arguments.read, arguments.read_base64),
            checked_prefixes("write", arguments.write, arguments.write_base64)};
  const std::string cluster = arguments.cluster.value_or("none");
  if (cluster != "none" && cluster != "read" && cluster != "write")
    reject("\"cluster\" must be none, read or write");
  if (cluster != "none")
    role.cluster = cluster == "read" ? ClusterRight::read : ClusterRight::write;
  const int64_t rate = arguments.rate.value_or(0);
  if (rate < 0 || rate > kMaxRate) {
    reject("\"rate\" must be an integer from 0 (unlimited) to " + std::to_string(kMaxRate));
  }
  role.rate = static_cast<uint32_t>(rate);
  return [name = checked_custom_role(arguments.name), role](AccessRules* rules) {
    rules->roles[name] = role;
  };
}

RuleEdit rule_edit(const action::DeleteRole& arguments) {
  return [name = checked_custom_role(arguments.name)](AccessRules* rules) {
    const auto refuse = [&name](const std::string& user) {
      throw EditError{409, "the role " + name + " is used by " + user + "; revoke that first"};
    };
    for (const auto& [user, token] : rules->tokens) {
      if (token.roles.contains(name)) refuse("token:" + user);
    }
    for (const auto& [user, roles] : rules->grants) {
      if (roles.contains(name)) refuse(user);
    }
    if (rules->roles.erase(name) == 0) throw EditError{404, "no such role: " + name};
  };
}

RuleEdit rule_edit(const action::CreateToken& arguments, const NewToken& fresh) {
  const TokenRecord token{chosen_secret_hash(arguments.secret_sha256, fresh.hash),
                          checked_roles(arguments.roles), fresh.now_ms,
                          token_expiry_ms(arguments.ttl, fresh.now_ms)};
  return [name = checked_name(arguments.name), token,
          is_chosen = token.hash != fresh.hash](AccessRules* rules) {
    require_roles(*rules, token.roles);
    for (const auto& [other, record] : rules->tokens) {
      if (is_chosen && other != name &&
          (record.hash == token.hash || record.replaced.contains(token.hash))) {
        throw EditError{409, "the token " + other + " has this secret; use a new secret"};
      }
    }
    const TokenRecord& stored = rules->tokens.try_emplace(name, token).first->second;
    const auto refuse = [&name](const char* how) {
      throw EditError{
          409, "a token named " + name + " exists" + how + "; revoke it or choose another name"};
    };
    if (stored.hash != token.hash) refuse(is_chosen ? " with another secret" : "");
    if (stored.roles != token.roles) refuse(" with other roles");
    if (stored.expired(token.created_ms)) refuse(" and has expired");
  };
}

RuleEdit rule_edit(const action::RotateToken& arguments, const NewToken& fresh) {
  return [name = checked_name(arguments.name), overlap_ms = token_overlap_ms(arguments.overlap),
          expires_ms = token_expiry_ms(arguments.ttl, fresh.now_ms), fresh](AccessRules* rules) {
    const auto found = rules->tokens.find(name);
    if (found == rules->tokens.end()) throw EditError{404, "no such token: " + name};
    TokenRecord& token = found->second;
    if (token.hash == fresh.hash || token.replaced.contains(fresh.hash)) return;
    if (expires_ms == 0 && token.expired(fresh.now_ms)) {
      throw EditError{409, "the token " + name + " has expired; give it a new TTL with --ttl"};
    }
    // In this order, old secrets outlast neither the previous expiry time nor the new one.
    replace_secret(&token, fresh,
                   expires_ms == 0 ? overlap_ms : std::min(overlap_ms, expires_ms - fresh.now_ms));
    if (expires_ms != 0) token.expires_ms = expires_ms;
    // Removing them also spares an immediate rotation from the differences between clocks.
    drop_ended_overlaps(rules, fresh.now_ms);
    if (token.replaced.size() <= kMaxReplacedSecrets) return;
    throw EditError{409, "the token " + name + " already has " +
                             std::to_string(kMaxReplacedSecrets) +
                             " old secrets that still work; wait for an overlap to end, or rotate "
                             "with --overlap 0"};
  };
}

RuleEdit rule_edit(const action::RevokeToken& arguments) {
  return [name = checked_name(arguments.name)](AccessRules* rules) {
    if (rules->tokens.erase(name) == 0) throw EditError{404, "no such token: " + name};
  };
}

RuleEdit rule_edit(const action::AddGrant& arguments) {
  return [identity = checked_identity(arguments.identity),
          roles = checked_roles(arguments.roles)](AccessRules* rules) {
    require_roles(*rules, roles);
    rules->grants[identity].insert(roles.begin(), roles.end());
  };
}

RuleEdit rule_edit(const action::RevokeGrant& arguments) {
  return
      [identity = checked_identity(arguments.identity), role = arguments.role](AccessRules* rules) {
        const auto grant = rules->grants.find(identity);
        if (grant == rules->grants.end() || (role && grant->second.erase(*role) == 0)) {
          throw EditError{404, "no such grant for " + shown(identity)};
        }
        if (!role || grant->second.empty()) rules->grants.erase(grant);
      };
}

RuleEdit rule_edit(const action::EnableAccess& arguments) {
  return [audit_only = arguments.audit_only,
          plaintext = arguments.allow_plaintext](AccessRules* rules) {
    rules->mode = audit_only ? KvAccessMode::audit_only : KvAccessMode::enforced;
    rules->allow_plaintext = plaintext;
  };
}

RuleEdit rule_edit(const action::DisableAccess& /*arguments*/) {
  return [](AccessRules* rules) { rules->mode = KvAccessMode::off; };
}

void drop_ended_overlaps(AccessRules* rules, uint64_t now_ms) {
  for (auto& [name, token] : rules->tokens) {
    std::erase_if(token.replaced, [now_ms](const auto& secret) { return secret.second <= now_ms; });
  }
}

std::vector<std::string> drop_expired_tokens(AccessRules* rules, size_t max_bytes,
                                             std::string_view spared, uint64_t now_ms) {
  size_t bytes = encode_access_rules(*rules).size();
  if (bytes <= max_bytes) return {};
  std::vector<std::pair<uint64_t, std::string>> expired;
  for (const auto& [name, token] : rules->tokens) {
    if (token.expired(now_ms) && name != spared) expired.emplace_back(token.expires_ms, name);
  }
  std::ranges::sort(expired);
  const size_t empty_bytes = encode_access_rules({}).size();
  std::vector<std::string> names;
  for (auto next = expired.begin(); next != expired.end() && bytes > max_bytes; ++next) {
    AccessRules alone;
    alone.tokens.insert(rules->tokens.extract(next->second));
    bytes -= encode_access_rules(alone).size() - empty_bytes;
    names.push_back(std::move(next->second));
  }
  return names;
}

void check_rule_change(const Policy& before, const Policy& after, const Presented& client,
                       bool enables, uint64_t now_ms) {
  // The node that admitted the request may have had older rules.
  if (before.rules().mode == KvAccessMode::enforced && !before.authenticate(client, now_ms).admin) {
    throw EditError{403, "changing the access rules requires the admin role"};
  }
  if (after.rules().mode != KvAccessMode::enforced) return;
  const Principal principal = after.authenticate(client, now_ms);
  if (principal.admin) return;
  if (enables) {
    const std::string why = principal.rejection
                                ? principal.rejection
                                : principal.identity + " does not have the admin role";
    throw EditError{409, "enabling access control would lock you out: " + why +
                             ". Create a token with greyctl access token create NAME --role admin, "
                             "and pass it in GREY_TOKEN"};
  }
  if (!has_admin(after.rules(), now_ms)) {
    throw EditError{409,
                    "this would remove the last administrator; create another admin token first"};
  }
}

}  // namespace grey::kv
