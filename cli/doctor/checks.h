// The checks of greyctl doctor: pure functions of the fetched documents. Times come from the
// documents, not from this machine's clock. docs/troubleshooting.md lists the thresholds.
#ifndef GREY_CLI_DOCTOR_CHECKS_H_
#define GREY_CLI_DOCTOR_CHECKS_H_

#include <chrono>
#include <optional>
#include <vector>

#include "doctor/documents.h"
#include "doctor/finding.h"

namespace greyctl::doctor {

// Null: the default limit applies, and a cluster without any backup only gets advice.
using BackupAgeLimit = std::optional<std::chrono::milliseconds>;

// Runs every check.
std::vector<CheckResult> run_checks(const Documents& documents, BackupAgeLimit max_backup_age);

// cluster_checks.cc
CheckResult check_nodes(const Documents& documents);
CheckResult check_quorum(const Documents& documents);
CheckResult check_hot_shards(const Documents& documents);
CheckResult check_jobs(const Documents& documents);

// backup_check.cc
CheckResult check_backup(const Documents& documents, BackupAgeLimit max_age);

// encryption_check.cc. Null if no member is known to use encryption at rest.
std::optional<CheckResult> check_encryption(const Documents& documents);

// shard_check.cc
CheckResult check_shards(const Documents& documents);

// quota_check.cc
CheckResult check_quotas(const Documents& documents);

// limit_check.cc. Null if no member runs a release that reports its limits.
std::optional<CheckResult> check_limits(const Documents& documents);

// keyspace_check.cc
CheckResult check_keyspaces(const Documents& documents);

// network_checks.cc
CheckResult check_links(const Documents& documents);
CheckResult check_dns(const Documents& documents);

// host_checks.cc
CheckResult check_clocks(const Documents& documents);
CheckResult check_disk_latency(const Documents& documents);
CheckResult check_disk_space(const Documents& documents);
CheckResult check_file_limits(const Documents& documents);
CheckResult check_certificates(const Documents& documents);

// drift_checks.cc
CheckResult check_versions(const Documents& documents);
CheckResult check_config(const Documents& documents);

// status_check.cc. Reports the problems of the cluster's status that `others` do not explain.
CheckResult check_status(const Documents& documents, const std::vector<CheckResult>& others);

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_CHECKS_H_
