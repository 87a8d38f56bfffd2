#include "access/rule_edits.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <initializer_list>
#include <utility>

#include "access/secrets.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "grey/glue/duration.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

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

// A misspelt field would silently give a role other rights than intended.
void expect_fields(const json::object& fields, std::initializer_list<std::string_view> known) {
  for (const auto& field : fields) {
    const std::string_view key = field.key();
    if (std::find(known.begin(), known.end(), key) == known.end())
      reject("unknown field " + shown(key));
  }
}

// Null counts as missing.
const json::value* field_at(const json::object& fields, std::string_view name) {
  const json::value* value = fields.if_contains(name);
  return value && !value->is_null() ? value : nullptr;
}

std::string string_at(const json::object& fields, const std::string& name) {
  const json::value* value = field_at(fields, name);
  if (!value || !value->is_string()) reject("\"" + name + "\" must be a string");
  return std::string(value->get_string());
}

bool switch_at(const json::object& fields, const std::string& name) {
  const json::value* value = field_at(fields, name);
  if (value && !value->is_bool()) reject("\"" + name + "\" must be true or false");
  return value && value->get_bool();
}

NameSet strings_at(const json::object& fields, const std::string& name) {
  const json::value* value = field_at(fields, name);
  NameSet strings;
  if (!value) return strings;
  const auto is_string = [](const json::value& item) { return item.is_string(); };
  if (!value->is_array() ||
      !std::all_of(value->get_array().begin(), value->get_array().end(), is_string)) {
    reject("\"" + name + "\" must be a list of strings");
  }
  for (const json::value& item : value->get_array()) strings.emplace(item.get_string());
  return strings;
}

std::string name_at(const json::object& fields) {
  std::string name = string_at(fields, "name");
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

std::string identity_at(const json::object& fields) {
  std::string identity = string_at(fields, "identity");
  if (identity == kAnonymous) return identity;
  std::string_view name = identity;
  name.remove_prefix(name.starts_with("cert:") ? 5 : name.size());
  if (name.starts_with("*.")) name.remove_prefix(2);
  const auto is_invalid = [](unsigned char c) { return c < ' ' || c == 0x7f || c == '*'; };
  if (name.empty() || name.size() > kMaxCertificateNameBytes ||
      std::any_of(name.begin(), name.end(), is_invalid)) {
    reject(
        "invalid identity " + shown(identity) +
        ": use anonymous, cert:NAME or cert:*.DOMAIN; a token gets its roles when it is created");
  }
  for (char& c : identity) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return identity;
}

NameSet prefixes_at(const json::object& fields, const std::string& name) {
  NameSet prefixes = strings_at(fields, name);
  for (const std::string& encoded : strings_at(fields, name + "_base64")) {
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

NameSet roles_at(const json::object& fields) {
  NameSet roles = strings_at(fields, "roles");
  if (roles.empty()) reject("\"roles\" must name at least one role");
  return roles;
}

void require_roles(const AccessRules& rules, const NameSet& roles) {
  for (const std::string& role : roles) {
    if (role == kAdminRole || rules.roles.contains(role)) continue;
    reject("unknown role " + shown(role) + "; create it with greyctl access role set");
  }
}

std::string custom_role_at(const json::object& fields) {
  std::string name = name_at(fields);
  if (name == kAdminRole) reject("the role admin is built in and cannot be changed");
  return name;
}

RuleEdit parse_set_role(const json::object& fields) {
  expect_fields(fields,
                {"name", "read", "write", "read_base64", "write_base64", "cluster", "rate"});
  Role role{prefixes_at(fields, "read"), prefixes_at(fields, "write")};
  const std::string cluster = field_at(fields, "cluster") ? string_at(fields, "cluster") : "none";
  if (cluster != "none" && cluster != "read" && cluster != "write")
    reject("\"cluster\" must be none, read or write");
  if (cluster != "none")
    role.cluster = cluster == "read" ? ClusterRight::read : ClusterRight::write;
  if (const json::value* rate = field_at(fields, "rate")) {
    if (!rate->is_int64() || rate->get_int64() < 0 || rate->get_int64() > kMaxRate) {
      reject("\"rate\" must be an integer from 0 (unlimited) to " + std::to_string(kMaxRate));
    }
    role.rate = static_cast<uint32_t>(rate->get_int64());
  }
  return [name = custom_role_at(fields), role](AccessRules* rules) { rules->roles[name] = role; };
}

RuleEdit parse_delete_role(const json::object& fields) {
  expect_fields(fields, {"name"});
  return [name = custom_role_at(fields)](AccessRules* rules) {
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

// 0 if no TTL is given.
uint64_t expiry_at(const json::object& fields, uint64_t now_ms) {
  if (!field_at(fields, "ttl")) return 0;
  const auto ttl_ms = parse_duration_ms(string_at(fields, "ttl"), kMaxTokenTtlMs);
  if (!ttl_ms || *ttl_ms == 0)
    reject("the TTL must be a positive duration such as 12h or 90d, and at most 100 years");
  return now_ms + *ttl_ms;
}

uint64_t overlap_at(const json::object& fields) {
  if (!field_at(fields, "overlap")) return kDefaultOverlapMs;
  const std::string text = string_at(fields, "overlap");
  const auto overlap_ms = parse_duration_ms(text == "0" ? "0s" : text, kMaxOverlapMs);
  if (!overlap_ms) reject("the overlap must be 0 or a duration such as 10m or 1h, and at most 90d");
  return *overlap_ms;
}

// The hash of a secret that the client has chosen, or else `otherwise`.
TokenHash secret_hash_at(const json::object& fields, const TokenHash& otherwise) {
  if (!field_at(fields, "secret_sha256")) return otherwise;
  const std::string text = string_at(fields, "secret_sha256");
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

RuleEdit parse_create_token(const json::object& fields, const NewToken& fresh) {
  expect_fields(fields, {"name", "roles", "ttl", "secret_sha256"});
  const TokenRecord token{secret_hash_at(fields, fresh.hash), roles_at(fields), fresh.now_ms,
                          expiry_at(fields, fresh.now_ms)};
  return [name = name_at(fields), token, is_chosen = token.hash != fresh.hash](AccessRules* rules) {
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

// Earlier secrets keep their overlap, or get the shorter one. If the response to a rotation is
// lost, repeating it therefore does not cut off the clients that have the deployed secret.
void replace_secret(TokenRecord* token, const NewToken& fresh, uint64_t overlap_ms) {
  uint64_t end_ms = fresh.now_ms + overlap_ms;
  if (token->expires_ms != 0) end_ms = std::min(end_ms, token->expires_ms);
  token->replaced.emplace(std::exchange(token->hash, fresh.hash), end_ms);
  for (auto& [hash, until_ms] : token->replaced) until_ms = std::min(until_ms, end_ms);
}

RuleEdit parse_rotate_token(const json::object& fields, const NewToken& fresh) {
  expect_fields(fields, {"name", "overlap", "ttl"});
  return [name = name_at(fields), overlap_ms = overlap_at(fields),
          expires_ms = expiry_at(fields, fresh.now_ms), fresh](AccessRules* rules) {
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

RuleEdit parse_revoke_token(const json::object& fields) {
  expect_fields(fields, {"name"});
  return [name = name_at(fields)](AccessRules* rules) {
    if (rules->tokens.erase(name) == 0) throw EditError{404, "no such token: " + name};
  };
}

RuleEdit parse_grant(const json::object& fields) {
  expect_fields(fields, {"identity", "roles"});
  return [identity = identity_at(fields), roles = roles_at(fields)](AccessRules* rules) {
    require_roles(*rules, roles);
    rules->grants[identity].insert(roles.begin(), roles.end());
  };
}

RuleEdit parse_revoke_grant(const json::object& fields) {
  expect_fields(fields, {"identity", "role"});
  std::optional<std::string> role;
  if (field_at(fields, "role")) role = string_at(fields, "role");
  return [identity = identity_at(fields), role](AccessRules* rules) {
    const auto grant = rules->grants.find(identity);
    if (grant == rules->grants.end() || (role && grant->second.erase(*role) == 0)) {
      throw EditError{404, "no such grant for " + shown(identity)};
    }
    if (!role || grant->second.empty()) rules->grants.erase(grant);
  };
}

RuleEdit parse_enable(const json::object& fields) {
  expect_fields(fields, {"audit_only", "allow_plaintext"});
  return [audit_only = switch_at(fields, "audit_only"),
          plaintext = switch_at(fields, "allow_plaintext")](AccessRules* rules) {
    rules->mode = audit_only ? KvAccessMode::audit_only : KvAccessMode::enforced;
    rules->allow_plaintext = plaintext;
  };
}

bool has_admin(const AccessRules& rules, uint64_t now_ms) {
  const auto is_admin_token = [now_ms](const auto& token) {
    return token.second.roles.contains(kAdminRole) && !token.second.expired(now_ms);
  };
  const auto is_admin_grant = [](const auto& grant) { return grant.second.contains(kAdminRole); };
  return std::any_of(rules.tokens.begin(), rules.tokens.end(), is_admin_token) ||
         std::any_of(rules.grants.begin(), rules.grants.end(), is_admin_grant);
}

}  // namespace

RuleEdit parse_rule_edit(std::string_view name, const std::string& arguments,
                         const NewToken& token) {
  boost::system::error_code failure;
  const json::value value = json::parse(arguments.empty() ? "{}" : arguments, failure);
  if (failure || !value.is_object()) reject("the body must be a JSON object");
  const json::object& fields = value.get_object();
  if (name == "access/roles/set") return parse_set_role(fields);
  if (name == "access/roles/delete") return parse_delete_role(fields);
  if (name == "access/tokens/create") return parse_create_token(fields, token);
  if (name == "access/tokens/rotate") return parse_rotate_token(fields, token);
  if (name == "access/tokens/revoke") return parse_revoke_token(fields);
  if (name == "access/grants/add") return parse_grant(fields);
  if (name == "access/grants/revoke") return parse_revoke_grant(fields);
  if (name == "access/enable") return parse_enable(fields);
  expect_fields(fields, {});
  return [](AccessRules* rules) { rules->mode = KvAccessMode::off; };
}

void drop_ended_overlaps(AccessRules* rules, uint64_t now_ms) {
  for (auto& [name, token] : rules->tokens) {
    std::erase_if(token.replaced, [now_ms](const auto& secret) { return secret.second <= now_ms; });
  }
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
