// What backup agents have reported about their repositories: the control state's records
// `backup/NAME` (docs/formats/control-state.md). Times are Unix times.
#ifndef GREY_SERVICE_KV_LAYOUT_BACKUP_REPORTS_H_
#define GREY_SERVICE_KV_LAYOUT_BACKUP_REPORTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "layout/control_state.h"

namespace grey::kv {

inline constexpr uint32_t kBackupReportLevel = 4;  // the feature level
inline constexpr size_t kMaxBackupRepositories = 16;

struct BackupReport {
  std::string repository;   // its location
  uint64_t newest_ms = 0;   // of the newest stored restore point; 0: there is none
  uint64_t max_age_ms = 0;  // 0: it only gets one-off backups
  bool continuous = false;
  std::string error;                             // of the last attempt
  uint64_t first_ms = 0;                         // when the repository was first reported
  uint64_t updated_ms = 0;                       // when this record was written
  std::optional<bool> encrypted = std::nullopt;  // none: not reported, or below feature level 5

  bool operator==(const BackupReport&) const = default;
  bool is_scheduled() const { return max_age_ms != 0; }
  // Counts from the first report while there is no restore point.
  uint64_t age_ms(uint64_t now_ms) const;
  bool is_overdue(uint64_t now_ms) const { return is_scheduled() && age_ms(now_ms) > max_age_ms; }
  // The error of a one-off backup expires, because no later attempt may ever clear it.
  bool is_failing(uint64_t now_ms) const;
};

using BackupReports = std::map<std::string, BackupReport>;  // by name

std::string encode_backup_report(const BackupReport& report);
std::optional<BackupReport> decode_backup_report(std::string_view record);

// Skips records that it cannot decode.
BackupReports backup_reports_of(const ControlState& state);
// 0 if there is none.
uint64_t newest_restore_point_ms(const BackupReports& reports);

enum class BackupReportOutcome : uint8_t { stored, unchanged, too_many };

// Merges `report` into the repository's record. A new repository may evict the least recently
// updated one-off repository. A one-off backup never replaces a schedule.
BackupReportOutcome store_backup_report(const std::string& name, BackupReport report,
                                        uint64_t now_ms, ControlState* state);
// Returns whether there was a record.
bool erase_backup_report(const std::string& name, ControlState* state);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_BACKUP_REPORTS_H_
