// The arguments of the actions on backups, quotas, keyspaces and leases.
// The OpenAPI document explains each field.
#ifndef GREY_SERVICE_KV_ADMIN_DATA_ARGUMENTS_H_
#define GREY_SERVICE_KV_ADMIN_DATA_ARGUMENTS_H_

#include <boost/describe/class.hpp>

#include "admin/schema.h"

namespace grey::kv::action {

struct ListBackups {};

struct ReportBackup {
  std::string name;
  std::string repository;
  int64_t newest_ms = 0;
  std::optional<int64_t> max_age_ms;
  bool continuous = false;
  std::optional<bool> encrypted;
  std::optional<std::string> error;
};
BOOST_DESCRIBE_STRUCT(ReportBackup, (),
                      (name, repository, newest_ms, max_age_ms, continuous, encrypted, error))

struct ForgetBackup {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(ForgetBackup, (), (name))

struct GetRestoreCapacity {};

struct RecordRestore {
  std::string source;
  std::optional<std::string> prefix_base64;
  bool replace = false;
};
BOOST_DESCRIBE_STRUCT(RecordRestore, (), (source, prefix_base64, replace))

struct ListQuotas {};

struct SetQuota {
  std::optional<std::string> prefix;
  std::optional<std::string> prefix_base64;
  int64_t bytes = 0;
};
BOOST_DESCRIBE_STRUCT(SetQuota, (), (prefix, prefix_base64, bytes))

struct DeleteQuota {
  std::optional<std::string> prefix;
  std::optional<std::string> prefix_base64;
};
BOOST_DESCRIBE_STRUCT(DeleteQuota, (), (prefix, prefix_base64))

struct ListKeyspaces {};

struct CreateKeyspace {
  std::string name;
  std::optional<int64_t> port;
};
BOOST_DESCRIBE_STRUCT(CreateKeyspace, (), (name, port))

struct DeleteKeyspace {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(DeleteKeyspace, (), (name))

struct ImportStep {
  std::string name;
  std::string step;
  std::optional<LongInteger> compacted_revision;
  std::optional<std::string> cursor;
  std::optional<LongInteger> key_bytes;
  std::optional<LongInteger> value_bytes;
  std::optional<LongInteger> batch_bytes;
  std::optional<LongInteger> leases;
  std::optional<LongInteger> revision;
};
BOOST_DESCRIBE_STRUCT(ImportStep, (),
                      (name, step, compacted_revision, cursor, key_bytes, value_bytes, batch_bytes,
                       leases, revision))

struct ImportedLease {
  LongInteger id;
  LongInteger ttl_s;
  bool start = false;
};
BOOST_DESCRIBE_STRUCT(ImportedLease, (), (id, ttl_s, start))

struct ImportedItem {
  std::string key;
  std::optional<std::string> value;
  LongInteger create_revision;
  LongInteger mod_revision;
  LongInteger version;
  std::optional<LongInteger> lease;
};
BOOST_DESCRIBE_STRUCT(ImportedItem, (), (key, value, create_revision, mod_revision, version, lease))

struct ImportItems {
  std::string name;
  std::optional<LongInteger> compacted_revision;
  bool restore = false;
  std::vector<ImportedLease> leases;
  std::vector<ImportedItem> items;
};
BOOST_DESCRIBE_STRUCT(ImportItems, (), (name, compacted_revision, restore, leases, items))

struct CountReservedKeys {};

struct RenameReservedKeys {
  bool plan = false;
  std::optional<std::string> cursor;
};
BOOST_DESCRIBE_STRUCT(RenameReservedKeys, (), (plan, cursor))

struct ListLeases {
  std::optional<int64_t> limit;
  std::optional<std::string> cursor;
};
BOOST_DESCRIBE_STRUCT(ListLeases, (), (limit, cursor))

struct ListLeaseKeys {
  std::string lease;
  std::optional<int64_t> limit;
  std::optional<std::string> cursor;
};
BOOST_DESCRIBE_STRUCT(ListLeaseKeys, (), (lease, limit, cursor))

}  // namespace grey::kv::action

#endif  // GREY_SERVICE_KV_ADMIN_DATA_ARGUMENTS_H_
