#include "cluster/backup_status.h"

#include <boost/json.hpp>
#include <utility>

#include "cluster/time_text.h"
#include "grey/common/client_identity.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxRepositoryNameBytes = 64;
constexpr size_t kMaxReportTextBytes = 512;
// A restore point in the future would hide an overdue repository until then.
constexpr uint64_t kMaxRestorePointLeadMs = 300'000;

std::string report_text(const std::string& text) {
  return to_utf8(redact_secrets(text, kMaxReportTextBytes));
}

std::string overdue_reason(const BackupReport& report) {
  return (report.newest_ms == 0
              ? "it has had no restore point since " + rfc3339_text(report.first_ms)
              : "its newest restore point is from " + rfc3339_text(report.newest_ms)) +
         ", and the age limit is " + elapsed_text(report.max_age_ms);
}

}  // namespace

std::string check_repository_name(const std::string& name) {
  const bool valid =
      !name.empty() && name.size() <= kMaxRepositoryNameBytes &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
  return valid ? ""
               : "a repository's name must be 1 to 64 lowercase letters, digits or hyphens; "
                 "greyctl cluster status shows the names";
}

std::string make_backup_report(const action::ReportBackup& arguments, uint64_t now_ms,
                               BackupReport* report) {
  if (arguments.repository.empty()) return R"("repository" must not be empty)";
  if (arguments.newest_ms < 0 || arguments.max_age_ms.value_or(0) < 0) {
    return R"("newest_ms" and "max_age_ms" must not be negative)";
  }
  report->repository = report_text(arguments.repository);
  report->newest_ms = static_cast<uint64_t>(arguments.newest_ms);
  report->max_age_ms = static_cast<uint64_t>(arguments.max_age_ms.value_or(0));
  report->continuous = arguments.continuous;
  report->encrypted = arguments.encrypted;
  report->error = report_text(arguments.error.value_or(""));
  if (report->newest_ms <= now_ms + kMaxRestorePointLeadMs) return "";
  return "\"newest_ms\" is " + elapsed_text(report->newest_ms - now_ms) +
         " ahead of this node's clock; it must be in milliseconds since 1970. Check the clocks";
}

// A one-off backup claims nothing, so an operator's trial does not lock an agent out.
RepositoryUse reported_repository(const action::ReportBackup& arguments) {
  if (!check_repository_name(arguments.name).empty()) return {};
  BackupReport report;
  const bool is_valid = make_backup_report(arguments, INT64_MAX, &report).empty();
  return {arguments.name, is_valid && report.is_scheduled()};
}

boost::json::array describe_backup_reports(const BackupReports& reports, uint64_t now_ms) {
  boost::json::array list;
  for (const auto& [name, report] : reports) {
    boost::json::object out;
    out["name"] = name;
    out["repository"] = report.repository;
    out["newest_ms"] = report.newest_ms;
    out["age_ms"] = nullptr;
    if (report.newest_ms != 0) out["age_ms"] = report.age_ms(now_ms);
    out["max_age_ms"] = report.max_age_ms;
    out["continuous"] = report.continuous;
    out["encrypted"] = nullptr;
    if (report.encrypted.has_value()) out["encrypted"] = *report.encrypted;
    out["overdue"] = report.is_overdue(now_ms);
    out["error"] = report.error;
    out["updated_ms"] = report.updated_ms;
    list.emplace_back(std::move(out));
  }
  return list;
}

void add_backup_problems(const BackupReports& reports, uint64_t now_ms,
                         std::vector<Problem>* problems) {
  for (const auto& [name, report] : reports) {
    const std::string subject = "backup repository " + name + " (" + report.repository + ")";
    if (report.is_overdue(now_ms)) {
      problems->push_back(
          {ProblemCode::backup_overdue, subject + " is overdue: " + overdue_reason(report)});
    }
    if (report.is_failing(now_ms)) {
      problems->push_back(
          {ProblemCode::backup_failed, subject + " reports an error: " + report.error});
    }
  }
}

}  // namespace grey::kv
