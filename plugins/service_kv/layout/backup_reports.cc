#include "layout/backup_reports.h"

#include <algorithm>
#include <utility>

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr uint8_t kBackupReportVersion = 2;
constexpr uint32_t kEncryptedReportLevel = 5;  // of version 2
constexpr char kBackupReportPrefix[] = "backup/";
constexpr uint64_t kOneOffErrorLifetimeMs = uint64_t{48} * 3'600'000;
// Every node reloads the control state after a write, so identical reports are rarely stored.
constexpr uint64_t kIdenticalReportPeriodMs = 3'600'000;

constexpr auto kBackupReportFields = [](auto& codec, Is<BackupReport> auto& report) {
  uint8_t version = report.encrypted.has_value() ? kBackupReportVersion : 1;
  codec(version, report.repository, report.newest_ms, report.max_age_ms, report.continuous,
        report.error, report.first_ms, report.updated_ms);
  codec.require(version != 0 && version <= kBackupReportVersion);
  if (version >= 2) codec(codec.present(report.encrypted));
};

// The least recently updated schedule is the one whose alert matters, so none is evicted.
bool evict_backup_report(const BackupReports& reports, ControlState* state) {
  const auto victim = std::ranges::min_element(reports, {}, [](const auto& each) {
    return std::pair(each.second.is_scheduled(), each.second.updated_ms);
  });
  if (victim->second.is_scheduled()) return false;
  return erase_backup_report(victim->first, state);
}

// The entry of an agent that cannot work holds only its error.
bool is_cleared_agent_fault(const std::string& name, const BackupReport& report) {
  return name.starts_with("agent-fault-") && report.error.empty() && report.newest_ms == 0 &&
         !report.is_scheduled();
}

}  // namespace

uint64_t BackupReport::age_ms(uint64_t now_ms) const {
  return now_ms - std::min(now_ms, newest_ms != 0 ? newest_ms : first_ms);
}

bool BackupReport::is_failing(uint64_t now_ms) const {
  return !error.empty() && (is_scheduled() || now_ms < updated_ms + kOneOffErrorLifetimeMs);
}

std::string encode_backup_report(const BackupReport& report) {
  return encode_fields(kBackupReportFields, report);
}

std::optional<BackupReport> decode_backup_report(std::string_view record) {
  BackupReport report;
  if (!decode_fields(view_of(record), kBackupReportFields, &report)) return std::nullopt;
  return report;
}

BackupReports backup_reports_of(const ControlState& state) {
  const std::string prefix = kBackupReportPrefix;
  BackupReports reports;
  for (auto next = state.others.lower_bound(prefix);
       next != state.others.end() && next->first.starts_with(prefix); ++next) {
    if (auto report = decode_backup_report(next->second)) {
      reports.emplace(next->first.substr(prefix.size()), std::move(*report));
    }
  }
  return reports;
}

uint64_t newest_restore_point_ms(const BackupReports& reports) {
  uint64_t newest_ms = 0;
  for (const auto& [name, report] : reports) newest_ms = std::max(newest_ms, report.newest_ms);
  return newest_ms;
}

BackupReportOutcome store_backup_report(const std::string& name, BackupReport report,
                                        uint64_t now_ms, ControlState* state) {
  const BackupReports reports = backup_reports_of(*state);
  report.first_ms = now_ms;
  if (state->cluster.level < kEncryptedReportLevel) report.encrypted.reset();
  if (const auto found = reports.find(name); found != reports.end()) {
    const BackupReport& stored = found->second;
    report.newest_ms = std::max(report.newest_ms, stored.newest_ms);
    if (!report.is_scheduled() && stored.is_scheduled()) {
      report.max_age_ms = stored.max_age_ms;
      report.continuous = stored.continuous;
    }
    if (is_cleared_agent_fault(name, report)) {
      erase_backup_report(name, state);
      return BackupReportOutcome::stored;
    }
    report.first_ms = stored.first_ms;
    report.updated_ms = stored.updated_ms;
    if (report == stored && now_ms < stored.updated_ms + kIdenticalReportPeriodMs) {
      return BackupReportOutcome::unchanged;
    }
  } else if (is_cleared_agent_fault(name, report)) {
    return BackupReportOutcome::unchanged;
  } else if (reports.size() >= kMaxBackupRepositories && !evict_backup_report(reports, state)) {
    return BackupReportOutcome::too_many;
  }
  report.updated_ms = now_ms;
  state->others[kBackupReportPrefix + name] = encode_backup_report(report);
  return BackupReportOutcome::stored;
}

bool erase_backup_report(const std::string& name, ControlState* state) {
  return state->others.erase(kBackupReportPrefix + name) != 0;
}

}  // namespace grey::kv
