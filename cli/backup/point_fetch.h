// Reads the restore point that a command line selects, for fetch and restore.
#ifndef GREY_CLI_BACKUP_POINT_FETCH_H_
#define GREY_CLI_BACKUP_POINT_FETCH_H_

#include <functional>
#include <string>
#include <vector>

#include "backup/restore_points.h"
#include "context.h"
#include "repository/repository.h"

namespace greyctl::backups {

struct FetchTarget {
  std::string scratch_directory;
  StreamWriter write;
  // Called before each attempt, to discard what was written. Empty if that is impossible.
  std::function<void()> begin;
};

struct FetchedPoint {
  RestorePoint point;
  uint64_t keys = 0;
  uint64_t bytes = 0;
  std::vector<std::string> warnings = {};  // About damage and gaps; already printed.
};

// reader_flags() and --at.
std::vector<Flag> point_flags();

// TMPDIR, or else `fallback`.
std::string scratch_directory_or(const Context& context, const std::string& fallback);

// Writes the point as an ordinary, verified backup. If its base is unreadable, it uses an older one
// that leads to the same increment. Throws Failure.
FetchedPoint fetch_point(Context& context, const FetchTarget& target);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_POINT_FETCH_H_
