// The arguments of the actions on access rules and the audit log.
// The OpenAPI document explains each field.
#ifndef GREY_SERVICE_KV_ADMIN_ACCESS_ARGUMENTS_H_
#define GREY_SERVICE_KV_ADMIN_ACCESS_ARGUMENTS_H_

#include <boost/describe/class.hpp>

#include "admin/schema.h"

namespace grey::kv::action {

struct WhoAmI {};
struct GetAccessStatus {};
struct ListRoles {};
struct ListTokens {};
struct ListGrants {};
struct DisableAccess {};

struct EnableAccess {
  bool audit_only = false;
  bool allow_plaintext = false;
};
BOOST_DESCRIBE_STRUCT(EnableAccess, (), (audit_only, allow_plaintext))

struct SetRole {
  std::string name;
  std::vector<std::string> read;
  std::vector<std::string> write;
  std::vector<std::string> read_base64;
  std::vector<std::string> write_base64;
  std::optional<std::string> cluster;
  std::optional<int64_t> rate;
};
BOOST_DESCRIBE_STRUCT(SetRole, (), (name, read, write, read_base64, write_base64, cluster, rate))

struct DeleteRole {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(DeleteRole, (), (name))

struct CreateToken {
  std::string name;
  std::vector<std::string> roles;
  std::optional<std::string> ttl;
  std::optional<std::string> secret_sha256;
};
BOOST_DESCRIBE_STRUCT(CreateToken, (), (name, roles, ttl, secret_sha256))

struct RotateToken {
  std::string name;
  std::optional<std::string> overlap;
  std::optional<std::string> ttl;
};
BOOST_DESCRIBE_STRUCT(RotateToken, (), (name, overlap, ttl))

struct RevokeToken {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(RevokeToken, (), (name))

struct AddGrant {
  std::string identity;
  std::vector<std::string> roles;
};
BOOST_DESCRIBE_STRUCT(AddGrant, (), (identity, roles))

struct RevokeGrant {
  std::string identity;
  std::optional<std::string> role;
};
BOOST_DESCRIBE_STRUCT(RevokeGrant, (), (identity, role))

struct ReadAuditLog {
  std::optional<std::string> kind;
  std::optional<int64_t> limit;
};
BOOST_DESCRIBE_STRUCT(ReadAuditLog, (), (kind, limit))

}  // namespace grey::kv::action

#endif  // GREY_SERVICE_KV_ADMIN_ACCESS_ARGUMENTS_H_
