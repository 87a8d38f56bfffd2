// Which moments a history can restore.
#ifndef GREY_CLI_BACKUP_RESTORE_POINTS_H_
#define GREY_CLI_BACKUP_RESTORE_POINTS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "backup/history.h"

namespace greyctl::backups {

inline constexpr uint64_t kLatest = UINT64_MAX;

struct RestorePoint {
  Full full;
  Records increments;  // To apply to `full`, oldest first.
  uint64_t time_ms = 0;
  uint64_t unchanged_until_ms = 0;  // The cluster is known to have had this state until then.
  bool ends_chain = false;
  // Of the newest increment that would be a better choice, had an earlier one not been lost.
  std::optional<uint64_t> cut_off_ms = std::nullopt;
  bool has_next = false;   // The following increment is stored.
  bool lost_next = false;  // It was stored, according to a note or a base, and is missing.
};

// The last restore point at or before `at_ms`.
std::optional<RestorePoint> last_point(const History& history, uint64_t at_ms);

// A full backup, and the points between it and the next base of its chain.
struct PointRange {
  uint64_t points = 1;
  uint64_t until_ms = 0;
  std::optional<Record> end;  // The note that the chain ended in this range.
  uint64_t cut_off = 0;       // Increments that cannot be restored, because an earlier one is lost.
  bool lost_last = false;     // A note or the next base names an increment that is missing.
};

// One for each full backup.
std::vector<PointRange> point_ranges(const History& history);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_RESTORE_POINTS_H_
