// Backup reports in the API: requests, JSON and status findings.
#ifndef GREY_SERVICE_KV_CLUSTER_BACKUP_STATUS_H_
#define GREY_SERVICE_KV_CLUSTER_BACKUP_STATUS_H_

#include <boost/json/array.hpp>
#include <string>
#include <vector>

#include "admin/data_arguments.h"
#include "cluster/problem.h"
#include "layout/backup_owners.h"
#include "layout/backup_reports.h"

namespace grey::kv {

// Each returns what is wrong with the request, or "". Long texts are truncated.
std::string check_repository_name(const std::string& name);
std::string make_backup_report(const action::ReportBackup& arguments, uint64_t now_ms,
                               BackupReport* report);

RepositoryUse reported_repository(const action::ReportBackup& arguments);

boost::json::array describe_backup_reports(const BackupReports& reports, uint64_t now_ms);
void add_backup_problems(const BackupReports& reports, uint64_t now_ms,
                         std::vector<Problem>* problems);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_BACKUP_STATUS_H_
