// Backup reports in the API: requests, JSON and status findings.
#ifndef GREY_SERVICE_KV_CLUSTER_BACKUP_STATUS_H_
#define GREY_SERVICE_KV_CLUSTER_BACKUP_STATUS_H_

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "cluster/problem.h"
#include "layout/backup_reports.h"

namespace grey::kv {

// Each returns what is wrong with the request, or "". Long texts are truncated.
std::string parse_repository_name(const boost::json::object& fields, std::string* name);
std::string parse_backup_report(const boost::json::object& fields, uint64_t now_ms,
                                BackupReport* report);

boost::json::array describe_backup_reports(const BackupReports& reports, uint64_t now_ms);
void add_backup_problems(const BackupReports& reports, uint64_t now_ms,
                         std::vector<Problem>* problems);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_BACKUP_STATUS_H_
