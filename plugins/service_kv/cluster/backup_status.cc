#include "cluster/backup_status.h"

#include <utility>

#include "cluster/time_text.h"
#include "cluster/verb_fields.h"
#include "grey/common/client_identity.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxRepositoryNameBytes = 64;
constexpr size_t kMaxReportTextBytes = 512;
// A restore point in the future would hide an overdue repository until then.
constexpr uint64_t kMaxRestorePointLeadMs = 300'000;

std::string check_report_field(std::string_view name, const boost::json::value& value) {
  const char* expected = nullptr;
  if (name == "name" || name == "repository" || name == "error") {
    if (!value.is_string()) expected = "a string";
  } else if (name == "newest_ms" || name == "max_age_ms") {
    if (!value.is_int64() || value.get_int64() < 0) expected = "an integer from 0 to 2^63 - 1";
  } else if (name == "continuous" || name == "encrypted") {
    if (!value.is_bool()) expected = "true or false";
  } else {
    return "a report has only the fields name, repository, newest_ms, max_age_ms, continuous, "
           "encrypted and error";
  }
  return expected ? "\"" + std::string(name) + "\" must be " + expected : "";
}

std::string report_text(const boost::json::object& fields, const char* name) {
  return to_utf8(redact_secrets(text_at(fields, name), kMaxReportTextBytes));
}

uint64_t report_number(const boost::json::object& fields, const char* name) {
  const boost::json::value* value = fields.if_contains(name);
  return value ? static_cast<uint64_t>(value->get_int64()) : 0;
}

std::string overdue_reason(const BackupReport& report) {
  return (report.newest_ms == 0
              ? "it has had no restore point since " + rfc3339_text(report.first_ms)
              : "its newest restore point is from " + rfc3339_text(report.newest_ms)) +
         ", and the age limit is " + elapsed_text(report.max_age_ms);
}

}  // namespace

std::string parse_repository_name(const boost::json::object& fields, std::string* name) {
  *name = text_at(fields, "name");
  const bool valid =
      !name->empty() && name->size() <= kMaxRepositoryNameBytes &&
      name->find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
  return valid ? ""
               : "a repository's name must be 1 to 64 lowercase letters, digits or hyphens; "
                 "greyctl cluster status shows the names";
}

std::string parse_backup_report(const boost::json::object& fields, uint64_t now_ms,
                                BackupReport* report) {
  for (const auto& field : fields) {
    std::string problem = check_report_field(field.key(), field.value());
    if (!problem.empty()) return problem;
  }
  report->repository = report_text(fields, "repository");
  if (report->repository.empty() || !fields.contains("newest_ms")) {
    return R"(a report needs "repository" and "newest_ms")";
  }
  report->newest_ms = report_number(fields, "newest_ms");
  report->max_age_ms = report_number(fields, "max_age_ms");
  report->continuous = flag_at(fields, "continuous");
  if (fields.contains("encrypted")) report->encrypted = flag_at(fields, "encrypted");
  report->error = report_text(fields, "error");
  if (report->newest_ms <= now_ms + kMaxRestorePointLeadMs) return "";
  return "\"newest_ms\" is " + elapsed_text(report->newest_ms - now_ms) +
         " ahead of this node's clock; it must be in milliseconds since 1970. Check the clocks";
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
