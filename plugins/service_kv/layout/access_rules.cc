#include "layout/access_rules.h"

#include <algorithm>
#include <utility>

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr uint8_t kAccessRulesVersion = 2;
constexpr uint8_t kVersionWithoutRotation = 1;

constexpr auto kRoleFields = [](auto& codec, auto& name, Is<Role> auto& role) {
  codec(name);
  codec.list(role.read);
  codec.list(role.write);
  codec.enumerator(role.cluster, ClusterRight::write);
  codec(role.rate);
};

constexpr auto kReplacedSecretFields = [](auto& codec, Is<TokenHash> auto& hash, auto& until_ms) {
  codec(hash, until_ms);
  codec.require(until_ms != 0);  // it would mean "never" in a Principal
};

constexpr auto kGrantFields = [](auto& codec, auto& identity, Is<NameSet> auto& roles) {
  codec(identity);
  codec.list(roles);
};

constexpr auto kAccessRulesFields = [](auto& codec, auto& version, Is<AccessRules> auto& rules) {
  codec(version, rules.generation);
  codec.require(version != 0 && version <= kAccessRulesVersion && rules.generation != 0);
  codec.enumerator(rules.mode, KvAccessMode::enforced);
  codec(rules.allow_plaintext);
  codec.list(rules.roles, kRoleFields);
  codec.list(rules.tokens, [version](auto& entry, auto& name, Is<TokenRecord> auto& token) {
    entry(name, token.hash);
    entry.list(token.roles);
    entry(token.created_ms, token.expires_ms);
    if (version > kVersionWithoutRotation) entry.list(token.replaced, kReplacedSecretFields);
  });
  codec.list(rules.grants, kGrantFields);
};

}  // namespace

std::string encode_access_rules(const AccessRules& rules) {
  const bool has_rotation = std::ranges::any_of(
      rules.tokens, [](const auto& token) { return !token.second.replaced.empty(); });
  const uint8_t version = has_rotation ? kAccessRulesVersion : kVersionWithoutRotation;
  return encode_fields(kAccessRulesFields, version, rules);
}

Status decode_access_rules(ByteView bytes, AccessRules* out) {
  uint8_t version = 0;
  AccessRules rules;
  const bool is_valid = decode_fields(bytes, kAccessRulesFields, &version, &rules);
  if (version > kAccessRulesVersion) {
    return make_status(StatusCode::incompatible,
                       "the access rules were written by a newer version; upgrade this node");
  }
  *out = std::move(rules);
  return is_valid ? ok_status() : make_status(StatusCode::corruption, "malformed access rules");
}

}  // namespace grey::kv
