#include "access/policy.h"

#include <algorithm>
#include <utility>

#include "grey/common/client_identity.h"
#include "grey/glue/prefix.h"

namespace grey::kv {
namespace {

constexpr std::string_view kCertificatePrefix = "cert:";
constexpr char kWrongToken[] = "the token is wrong or was revoked";

bool has_prefix_of(const NameSet& prefixes, std::string_view key) {
  return std::any_of(prefixes.begin(), prefixes.end(),
                     [key](const std::string& prefix) { return key.starts_with(prefix); });
}

// "cert:*.example.com" matches every name below that domain.
bool grant_matches(std::string_view identity, std::string_view name) {
  if (!identity.starts_with(kCertificatePrefix)) return false;
  identity.remove_prefix(kCertificatePrefix.size());
  if (!identity.starts_with("*.")) return identity == name;
  return name.size() >= identity.size() && name.ends_with(identity.substr(1));
}

}  // namespace

std::string extension_key_prefix(std::string_view extension) {
  return "plugin/{" + std::string(extension) + "}/";
}

Role admin_role() {
  return {{""}, {""}, ClusterRight::write, 0};
}

bool Principal::may(KvPermission permission, std::string_view key) const {
  switch (permission) {
    case KvPermission::none:
      return true;
    case KvPermission::connect:
      return authenticated() || !roles.empty();
    case KvPermission::read_key:
      return has_prefix_of(rights.read, key);
    case KvPermission::write_key:
      return has_prefix_of(rights.write, key);
    case KvPermission::cluster_read:
      return rights.cluster >= ClusterRight::read;
    case KvPermission::cluster_write:
      return rights.cluster == ClusterRight::write;
    case KvPermission::read_all:
      return rights.read.contains("");
    case KvPermission::admin:
      return admin;
  }
  return false;
}

bool Principal::may_use_range(KvPermission permission, std::string_view start,
                              std::string_view end) const {
  const NameSet& prefixes = permission == KvPermission::read_key ? rights.read : rights.write;
  return std::any_of(prefixes.begin(), prefixes.end(), [&](const std::string& prefix) {
    if (!start.starts_with(prefix)) return false;
    const std::string limit = behind_prefix(prefix);
    return limit.empty() || (!end.empty() && end <= limit);
  });
}

bool Principal::may_use_any(KvPermission permission, std::string_view prefix) const {
  const NameSet& prefixes = permission == KvPermission::read_key ? rights.read : rights.write;
  return std::any_of(prefixes.begin(), prefixes.end(), [prefix](const std::string& permitted) {
    return permitted.starts_with(prefix) || prefix.starts_with(permitted);
  });
}

Policy::Policy(AccessRules rules, Operators operators)
    : rules_(std::move(rules)), operators_(std::move(operators)) {
  for (const auto& [name, token] : rules_.tokens) {
    token_names_.emplace(token.hash, name);
    for (const auto& secret : token.replaced) token_names_.emplace(secret.first, name);
  }
}

bool Policy::has_identity(std::string_view identity, uint64_t now_ms) const {
  constexpr std::string_view kTokenPrefix = "token:";
  if (!identity.starts_with(kTokenPrefix)) return true;
  const auto token = rules_.tokens.find(identity.substr(kTokenPrefix.size()));
  return token != rules_.tokens.end() && !token->second.expired(now_ms);
}

Principal Policy::authenticate(const Presented& presented, uint64_t now_ms) const {
  Principal principal;
  if (!presented.extension.empty()) {
    principal.identity = std::string(kPluginPrefix) + presented.extension;
    add_granted_roles(principal.identity, &principal);
    principal.rights.read = principal.rights.write = {extension_key_prefix(presented.extension)};
  } else if (presented.verdict && has_unknown_token(presented)) {
    identify_user(presented.verdict, now_ms, &principal);
  } else if (presented.token) {
    identify_token(presented, now_ms, &principal);
  } else {
    if (!presented.certificate_names.empty()) {
      identify_certificate(presented.certificate_names, &principal);
    }
    if (!presented.common_name.empty()) identify_common_name(presented.common_name, &principal);
  }
  if (principal.rejection) return principal;
  // Every client could drop its credentials, so it also has the roles of `anonymous`. Their rate
  // applies only to a client without a role of its own.
  const NameSet own_roles = principal.roles;
  add_granted_roles(kAnonymous, &principal);
  principal.admin = principal.roles.contains(kAdminRole);
  const Role admin = admin_role();
  std::optional<uint32_t> rate;
  for (const std::string& name : principal.roles) {
    const auto found = rules_.roles.find(name);
    if (found == rules_.roles.end() && name != kAdminRole) continue;
    const Role& role = name == kAdminRole ? admin : found->second;
    principal.rights.read.insert(role.read.begin(), role.read.end());
    principal.rights.write.insert(role.write.begin(), role.write.end());
    principal.rights.cluster = std::max(principal.rights.cluster, role.cluster);
    if (!own_roles.empty() && !own_roles.contains(name)) continue;
    rate = rate == 0U || role.rate == 0 ? 0 : std::max(rate.value_or(0), role.rate);
  }
  principal.rights.rate = rate.value_or(0);
  return principal;
}

bool Policy::accepts_tokens(const Presented& presented) const {
  return presented.encrypted || presented.local || rules_.allow_plaintext;
}

bool Policy::has_unknown_token(const Presented& presented) const {
  return presented.token && accepts_tokens(presented) &&
         presented.token != operators_.local_token && !token_names_.contains(*presented.token);
}

void Policy::add_granted_roles(std::string_view identity, Principal* out) const {
  const auto grant = rules_.grants.find(identity);
  if (grant != rules_.grants.end()) out->roles.insert(grant->second.begin(), grant->second.end());
}

void Policy::identify_user(const VerdictPtr& verdict, uint64_t now_ms, Principal* out) const {
  out->identity = kUnknownIdentity;
  out->verdict = verdict;
  if (!verdict->is_accepted()) {
    out->rejection = verdict->message.empty() ? kWrongToken : verdict->message.c_str();
    return;
  }
  if (verdict->has_expired(now_ms)) {
    out->rejection = "the token has expired";
    return;
  }
  out->identity = verdict->identity;
  out->expires_ms = verdict->expires_ms;
  add_granted_roles(verdict->identity, out);
  for (const std::string& group : verdict->groups) add_granted_roles(group, out);
}

void Policy::identify_token(const Presented& presented, uint64_t now_ms, Principal* out) const {
  out->identity = kUnknownIdentity;
  // Checked first, so that a plaintext connection cannot be used to test secrets.
  if (!accepts_tokens(presented)) {
    out->rejection = kTokenNeedsTls;
    return;
  }
  if (presented.local && presented.token == operators_.local_token) {
    out->identity = "local-admin";
    out->roles = {kAdminRole};
    return;
  }
  const auto name = token_names_.find(*presented.token);
  if (name == token_names_.end() ||
      (!presented.token_name.empty() && presented.token_name != name->second)) {
    out->rejection = kWrongToken;
    return;
  }
  const TokenRecord& token = rules_.tokens.at(name->second);
  if (token.expired(now_ms)) {
    out->rejection = "the token has expired";
    return;
  }
  const auto replaced = token.replaced.find(*presented.token);
  const bool is_current = replaced == token.replaced.end();
  if (!is_current && now_ms >= replaced->second) {
    out->rejection = "the token was rotated, and its old secret has expired; use the new one";
    return;
  }
  out->identity = "token:" + name->second;
  out->roles = token.roles;
  // A rotation never lets an old secret outlast the token.
  out->expires_ms = is_current ? token.expires_ms : replaced->second;
}

void Policy::identify_certificate(const std::vector<std::string>& names, Principal* out) const {
  // The identity is the first name with a grant, so that the audit log shows why it has its rights.
  const std::string* granted = nullptr;
  for (const std::string& name : names) {
    for (const auto& [identity, roles] : rules_.grants) {
      if (!grant_matches(identity, name)) continue;
      if (!granted) granted = &name;
      out->roles.insert(roles.begin(), roles.end());
    }
  }
  out->identity = std::string(kCertificatePrefix) + (granted ? *granted : names.front());
  const auto is_wildcard = [](const std::string& name) {
    return name.find('*') != std::string::npos;
  };
  if (std::any_of(names.begin(), names.end(), is_wildcard)) return;
  for (const credentials::NodeNames& node : operators_.nodes) {
    if (credentials::stands_for(names, node, operators_.peer_names)) out->roles.emplace(kAdminRole);
  }
}

// A client that has rights by its other names keeps its identity, and thereby its leases.
void Policy::identify_common_name(const std::string& name, Principal* out) const {
  const std::string identity = std::string(kCommonNamePrefix) + name;
  if (!rules_.grants.contains(identity)) return;
  if (out->roles.empty()) out->identity = identity;
  add_granted_roles(identity, out);
}

}  // namespace grey::kv
