// Decides who a client is and what it may do. Does no I/O.
#ifndef GREY_SERVICE_KV_POLICY_H_
#define GREY_SERVICE_KV_POLICY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "authentication/verdict.h"
#include "grey/credentials/node_names.h"
#include "layout/access_rules.h"

namespace grey::kv {

// What a client has presented. Holds no secret.
struct Presented {
  std::optional<TokenHash> token;
  std::string token_name;  // empty: any
  std::vector<std::string> certificate_names;
  std::string address;
  bool encrypted = false;
  bool local = false;  // the client runs on this machine
  // Applies if the token is not Grey's. Null if no authenticator is configured.
  VerdictPtr verdict = nullptr;
  std::string extension = {};    // its name, if the client is one
  std::string common_name = {};  // of its certificate
};

struct Principal {
  std::string identity = kAnonymous;
  const char* rejection = nullptr;  // why the credentials are invalid; it then has no rights
  NameSet roles;
  Role rights;  // of all its roles together
  bool admin = false;
  uint64_t expires_ms = 0;  // of its token; 0: never
  VerdictPtr verdict;       // if it has decided the identity; `rejection` may point into it

  // The credentials are neither valid nor invalid: they cannot be verified now.
  bool is_undecided() const { return verdict && verdict->outcome == AuthOutcome::unavailable; }
  bool authenticated() const { return !rejection && identity != kAnonymous; }
  // `key` matters only for read_key and write_key.
  bool may(KvPermission permission, std::string_view key = {}) const;
  // These two take read_key or write_key.
  // Whether one prefix covers the range. An empty `end` is unbounded.
  bool may_use_range(KvPermission permission, std::string_view start, std::string_view end) const;
  // Whether it has the permission for some key with this prefix.
  bool may_use_any(KvPermission permission, std::string_view prefix) const;
};

// What confers the admin role without a rule.
struct Operators {
  std::optional<TokenHash> local_token;
  std::vector<credentials::NodeNames> nodes;  // the members, for their certificates
  std::vector<std::string> peer_names;        // security.tls.peer_names
};

// Immutable, so all loops share it.
class Policy {
 public:
  Policy(AccessRules rules, Operators operators);

  const AccessRules& rules() const { return rules_; }
  const Operators& operators() const { return operators_; }
  Principal authenticate(const Presented& presented, uint64_t now_ms) const;
  // Whether the client has a token that Grey does not know, over a connection that may carry it.
  bool has_unknown_token(const Presented& presented) const;
  // False for a token that was revoked or has expired.
  bool has_identity(std::string_view identity, uint64_t now_ms) const;

 private:
  bool accepts_tokens(const Presented& presented) const;
  void add_granted_roles(std::string_view identity, Principal* out) const;
  void identify_user(const VerdictPtr& verdict, uint64_t now_ms, Principal* out) const;
  void identify_token(const Presented& presented, uint64_t now_ms, Principal* out) const;
  void identify_certificate(const std::vector<std::string>& names, Principal* out) const;
  void identify_common_name(const std::string& name, Principal* out) const;

  const AccessRules rules_;
  const Operators operators_;
  std::map<TokenHash, std::string> token_names_;
};

// An extension may use the keys with this prefix without a grant.
std::string extension_key_prefix(std::string_view extension);

// The rights of the built-in role.
Role admin_role();

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_POLICY_H_
