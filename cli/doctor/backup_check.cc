// Checks the age of the newest backup, and what backup agents report about their repositories.
#include <algorithm>

#include "doctor/checks.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

constexpr std::chrono::milliseconds kDefaultMaxBackupAge = std::chrono::hours(48);

std::vector<Finding> repository_findings(const boost::json::value& status) {
  std::vector<Finding> findings;
  for (const boost::json::value& each : list_at(status, "findings")) {
    if (!field(each, "id").starts_with("backup.")) continue;
    findings.push_back({.id = field(each, "id"),
                        .cause = field(each, "cause"),
                        .remedy = field(each, "remedy"),
                        .command = field(each, "command")});
  }
  return findings;
}

bool has_scheduled_repository(const boost::json::value& status) {
  return std::ranges::any_of(list_at(status, "backups"), [](const boost::json::value& each) {
    return value_at(each, "max_age_ms").is_number() && value_at(each, "max_age_ms") != 0;
  });
}

std::optional<double> age_of_time(const boost::json::value& document, const char* name) {
  const auto now_ms = number_at(document, "as_of_ms");
  const auto then_ms = number_at(document, name);
  if (!now_ms || !then_ms) return std::nullopt;
  return std::max(0.0, *now_ms - *then_ms);
}

Finding backup_age_finding(std::optional<double> age_ms, double limit_ms, bool was_asked_for) {
  return {.id = age_ms ? "backup.old" : "backup.none",
          .severity = age_ms || was_asked_for ? Severity::warning : Severity::advice,
          .cause = age_ms ? "The last backup is " + span_text(*age_ms) + " old; the limit is " +
                                span_text(limit_ms) + "."
                          : "No member has recorded a backup.",
          .remedy = age_ms ? "Take a backup now, and check the job that should have taken it."
                           : "Take a backup, and schedule one daily.",
          .command = "greyctl snapshot create --output \"grey-$(date +%Y%m%dT%H%M%S).snap\""};
}

}  // namespace

CheckResult check_backup(const Documents& documents, BackupAgeLimit max_age) {
  const boost::json::value& status = documents.status.body;
  CheckResult result{.id = "backup", .findings = repository_findings(status)};
  if (!result.findings.empty()) return result;
  // With a scheduled repository, a download proves nothing: the agent may have failed to store it.
  const bool scheduled = has_scheduled_repository(status);
  const auto stored_ms = age_of_time(status, "newest_restore_point_ms");
  const auto served_ms = age_of_time(documents.diagnostics.body, "last_backup_ms");
  const bool uses_stored = scheduled || (stored_ms && (!served_ms || *stored_ms <= *served_ms));
  const auto age_ms = uses_stored ? stored_ms : served_ms;
  const auto limit_ms = static_cast<double>(max_age.value_or(kDefaultMaxBackupAge).count());
  // A schedule has its own limit, which the cluster checks.
  if (age_ms && (*age_ms <= limit_ms || (scheduled && !max_age))) {
    result.summary = (uses_stored ? "the newest restore point is " : "the last one is ") +
                     span_text(*age_ms) + " old";
    return result;
  }
  // Only the node that served a backup records it, so a missing report may hide a newer one.
  if (!scheduled) nodes_reporting(documents, "config", &result);
  if (!result.unknown.empty()) return result;
  Finding finding = backup_age_finding(age_ms, limit_ms, max_age.has_value());
  if (scheduled) {
    if (!age_ms) finding.cause = "The backup agent has not stored a restore point yet.";
    finding.remedy = "Check the backup agent's schedule and log.";
    finding.command = "greyctl cluster status";
  }
  result.findings.push_back(std::move(finding));
  return result;
}

}  // namespace greyctl::doctor
