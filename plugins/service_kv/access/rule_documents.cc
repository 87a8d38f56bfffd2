#include "access/rule_documents.h"

#include <algorithm>
#include <boost/json.hpp>

#include "grey/common/base64.h"
#include "grey/common/client_identity.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

const char* mode_name(KvAccessMode mode) {
  if (mode == KvAccessMode::off) return "off";
  return mode == KvAccessMode::enforced ? "enforced" : "audit-only";
}

json::array names_json(const NameSet& names) {
  json::array out;
  for (const std::string& name : names) out.emplace_back(name);
  return out;
}

json::value expiry_json(uint64_t expires_ms) {
  return expires_ms == 0 ? json::value() : json::value(expires_ms);
}

void add_prefixes(const std::string& field, const NameSet& prefixes, json::object* out) {
  NameSet text;
  NameSet binary;
  for (const std::string& prefix : prefixes) {
    is_utf8(prefix) ? text.insert(prefix) : binary.insert(to_base64(prefix));
  }
  (*out)[field] = names_json(text);
  if (!binary.empty()) (*out)[field + "_base64"] = names_json(binary);
}

void add_rights(const Role& role, json::object* out) {
  constexpr std::array kClusterRights = {"none", "read", "write"};
  add_prefixes("read", role.read, out);
  add_prefixes("write", role.write, out);
  (*out)["cluster"] = kClusterRights.at(static_cast<size_t>(role.cluster));
  (*out)["rate"] = role.rate;
}

}  // namespace

json::object status_json(const AccessRules& rules, bool confirmed) {
  return {{"mode", mode_name(rules.mode)},
          {"enabled", rules.mode != KvAccessMode::off},
          {"allow_plaintext", rules.allow_plaintext},
          {"roles", rules.roles.size() + 1},
          {"tokens", rules.tokens.size()},
          {"grants", rules.grants.size()},
          {"rules_confirmed", confirmed}};
}

json::object roles_json(const AccessRules& rules) {
  json::array roles;
  const auto add = [&roles](const std::string& name, const Role& role) {
    json::object out{{"name", name}, {"built_in", name == kAdminRole}};
    add_rights(role, &out);
    roles.emplace_back(std::move(out));
  };
  add(kAdminRole, admin_role());
  for (const auto& [name, role] : rules.roles) add(name, role);
  return {{"roles", std::move(roles)}};
}

json::object token_json(const std::string& name, const TokenRecord& token, uint64_t now_ms) {
  uint64_t overlap_ends_ms = 0;
  for (const auto& [hash, until_ms] : token.replaced) {
    if (until_ms > now_ms) overlap_ends_ms = std::max(overlap_ends_ms, until_ms);
  }
  return {{"name", name},
          {"roles", names_json(token.roles)},
          {"created_at_ms", token.created_ms},
          {"expires_at_ms", expiry_json(token.expires_ms)},
          {"expired", token.expired(now_ms)},
          {"overlap_ends_at_ms", expiry_json(overlap_ends_ms)}};
}

json::object tokens_json(const AccessRules& rules, uint64_t now_ms) {
  json::array tokens;
  for (const auto& [name, token] : rules.tokens)
    tokens.emplace_back(token_json(name, token, now_ms));
  return {{"tokens", std::move(tokens)}};
}

json::object grants_json(const AccessRules& rules) {
  json::array grants;
  for (const auto& [identity, roles] : rules.grants) {
    grants.emplace_back(json::object{{"identity", identity}, {"roles", names_json(roles)}});
  }
  return {{"grants", std::move(grants)}};
}

json::object whoami_json(const Principal& principal, KvAccessMode mode) {
  json::object out{{"identity", to_utf8(principal.identity)},
                   {"roles", names_json(principal.roles)},
                   {"admin", principal.admin},
                   {"expires_at_ms", expiry_json(principal.expires_ms)},
                   {"mode", mode_name(mode)}};
  add_rights(principal.rights, &out);
  if (!principal.verdict) return out;
  json::array& groups = out["groups"].emplace_array();
  for (const std::string& group : principal.verdict->groups) {
    groups.emplace_back(group.substr(kGroupPrefix.size()));
  }
  return out;
}

std::vector<std::string> role_warnings(const Role& role) {
  constexpr size_t kShownPrefixBytes = 100;
  NameSet prefixes = role.read;
  prefixes.insert(role.write.begin(), role.write.end());
  std::vector<std::string> warnings;
  for (const std::string& prefix : prefixes) {
    const size_t star = prefix.find('*');
    if (star == std::string::npos) continue;
    std::string warning = "the * in the prefix '" +
                          to_utf8(redact_secrets(prefix, kShownPrefixBytes)) +
                          "' is an ordinary character, not a wildcard";
    if (prefix.find_first_not_of('*', star) == std::string::npos) {
      warning += "; without it, the prefix covers every key that starts with it";
    }
    warnings.push_back(std::move(warning));
  }
  return warnings;
}

std::vector<std::string> rule_warnings(const AccessRules& rules, bool mtls) {
  std::vector<std::string> warnings;
  if (rules.mode == KvAccessMode::off) return warnings;
  if (!mtls) {
    warnings.emplace_back(
        "the node-to-node port does not require mTLS, and access control does not protect it; set "
        "security.mtls.enabled, or restrict the port with a firewall");
  }
  if (rules.allow_plaintext)
    warnings.emplace_back("tokens are accepted over unencrypted connections");
  const auto open = rules.grants.find(kAnonymous);
  if (open != rules.grants.end() && open->second.contains(kAdminRole)) {
    warnings.emplace_back("anonymous clients have the admin role");
  }
  return warnings;
}

}  // namespace grey::kv
