#include "doctor/checks.h"

namespace greyctl::doctor {

std::vector<CheckResult> run_checks(const Documents& documents, BackupAgeLimit max_backup_age) {
  std::vector<CheckResult> results;
  for (const auto check :
       {check_nodes, check_quorum, check_links, check_dns, check_clocks, check_disk_latency,
        check_disk_space, check_file_limits, check_certificates, check_versions, check_config,
        check_hot_shards, check_shards, check_quotas, check_keyspaces}) {
    results.push_back(check(documents));
  }
  if (const auto limits = check_limits(documents)) results.push_back(*limits);
  results.push_back(check_backup(documents, max_backup_age));
  if (const auto encryption = check_encryption(documents)) results.push_back(*encryption);
  results.push_back(check_jobs(documents));
  results.push_back(check_status(documents, results));
  return results;
}

}  // namespace greyctl::doctor
