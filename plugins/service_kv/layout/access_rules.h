// Roles, tokens and grants (docs/formats/access.md). They are one record of the control state, so
// one read returns a consistent set.
#ifndef GREY_SERVICE_KV_ACCESS_RULES_H_
#define GREY_SERVICE_KV_ACCESS_RULES_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "grey/kv_access.h"

namespace grey::kv {

inline constexpr uint32_t kAccessLevel = 3;  // the feature level
inline constexpr uint32_t kTokenRotationLevel = 4;
inline constexpr char kAccessRecordKey[] = "access";
inline constexpr char kAdminRole[] = "admin";
inline constexpr char kAnonymous[] = "anonymous";
inline constexpr size_t kMaxAccessRulesBytes = 512 << 10;  // encoded

enum class ClusterRight : uint8_t { none = 0, read = 1, write = 2 };

using NameSet = std::set<std::string, std::less<>>;
using TokenHash = std::array<uint8_t, 32>;  // SHA-256 of the secret

struct Role {
  NameSet read;  // key prefixes
  NameSet write;
  ClusterRight cluster = ClusterRight::none;
  uint32_t rate = 0;  // key requests per second, per identity and node; 0: unlimited

  bool operator==(const Role&) const = default;
};

struct TokenRecord {
  TokenHash hash{};
  NameSet roles;
  uint64_t created_ms = 0;
  uint64_t expires_ms = 0;  // Unix time; 0: never
  // The secrets that a rotation has replaced, each with the Unix time at which it stops working.
  std::map<TokenHash, uint64_t> replaced = {};

  bool expired(uint64_t now_ms) const { return expires_ms != 0 && now_ms >= expires_ms; }
  bool operator==(const TokenRecord&) const = default;
};

struct AccessRules {
  uint64_t generation = 0;  // rises with each change; 0: the cluster has never had rules
  KvAccessMode mode = KvAccessMode::off;
  bool allow_plaintext = false;
  std::map<std::string, Role, std::less<>> roles;  // without the built-in one
  std::map<std::string, TokenRecord, std::less<>> tokens;
  std::map<std::string, NameSet, std::less<>> grants;  // by identity, such as "cert:NAME"

  bool operator==(const AccessRules&) const = default;
};

// Uses the format of kAccessLevel unless a token has a replaced secret.
std::string encode_access_rules(const AccessRules& rules);
// `corruption`, or `incompatible` for a newer version.
Status decode_access_rules(ByteView bytes, AccessRules* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_RULES_H_
