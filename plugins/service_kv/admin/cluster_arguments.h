// The arguments of the actions on members, jobs, settings, recovery and encryption.
// The OpenAPI document explains each field.
#ifndef GREY_SERVICE_KV_ADMIN_CLUSTER_ARGUMENTS_H_
#define GREY_SERVICE_KV_ADMIN_CLUSTER_ARGUMENTS_H_

#include <boost/describe/class.hpp>
#include <map>

#include "admin/schema.h"

namespace grey::kv::action {

struct AddMember {
  std::string address;
  std::optional<std::string> replaces;
  bool plan = false;
};
BOOST_DESCRIBE_STRUCT(AddMember, (), (address, replaces, plan))

struct RemoveMember {
  std::string member;
  bool force = false;
  bool plan = false;
};
BOOST_DESCRIBE_STRUCT(RemoveMember, (), (member, force, plan))

struct ListJobs {};

struct GetJob {
  int64_t job = 0;
};
BOOST_DESCRIBE_STRUCT(GetJob, (), (job))

struct CancelJob {
  int64_t job = 0;
};
BOOST_DESCRIBE_STRUCT(CancelJob, (), (job))

struct GetSettings {};

// Its fields are the rows of cluster_settings.h.
struct ChangeSettings {
  std::map<std::string, std::optional<int64_t>> values;  // an empty value restores the default
};

struct Finalize {};
struct RotateGossipKey {};
struct Verify {};

struct Split {
  NumberOrName shard;
  bool dry_run = false;
  std::optional<int64_t> request_id;
};
BOOST_DESCRIBE_STRUCT(Split, (), (shard, dry_run, request_id))

struct Transfer {
  std::optional<std::string> to;
  std::optional<std::string> from;
  std::optional<NumberOrName> shard;
};
BOOST_DESCRIBE_STRUCT(Transfer, (), (to, from, shard))

struct PlanRecovery {
  std::vector<std::string> lost;
};
BOOST_DESCRIBE_STRUCT(PlanRecovery, (), (lost))

struct ApplyRecovery {
  boost::json::object plan;
  std::optional<std::string> confirm;
  bool accept_empty = false;
};
BOOST_DESCRIBE_STRUCT(ApplyRecovery, (), (plan, confirm, accept_empty))

struct AcknowledgeRecovery {};
struct GetEncryptionStatus {};
struct RotateKeys {};
struct RewriteFiles {};

struct DecryptExport {
  std::string file;
  std::optional<int64_t> offset;
};
BOOST_DESCRIBE_STRUCT(DecryptExport, (), (file, offset))

}  // namespace grey::kv::action

#endif  // GREY_SERVICE_KV_ADMIN_CLUSTER_ARGUMENTS_H_
