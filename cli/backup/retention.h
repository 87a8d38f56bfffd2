// Which backups have expired, and their deletion.
#ifndef GREY_CLI_BACKUP_RETENTION_H_
#define GREY_CLI_BACKUP_RETENTION_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "backup/history.h"

namespace greyctl::backups {

struct Retention {
  uint64_t keep = 0;                   // Full backups of the verified one's kind; 0 keeps all.
  std::chrono::milliseconds every{0};  // The schedule. Extra backups do not shorten the history.
  bool may_have_agent = true;          // Otherwise backups of unknown origin are manual ones.
};

struct Expired {
  std::vector<Full> fulls;
  std::map<uint64_t, Records> chains;
};

// `verified` is a backup of the history's cluster that has just been read back. Neither it nor
// anything newer expires, so a stale listing or a paused agent does no harm. Manual and
// scheduled backups neither count nor expire each other.
Expired find_expired(const History& history, const Full& verified, const Retention& retention);

// Deletes what has expired, manifests first, and uploads that were abandoned. Touches only objects
// of the verified backup's cluster. Returns the number of full backups that it deleted.
size_t prune(ObjectStore& store, const Full& verified, const Retention& retention);

// Deletes only the uploads that were abandoned long before `time_ms`. Refuses if the listing lacks
// `known`, an earlier backup.
void prune_abandoned(ObjectStore& store, const std::string& cluster,
                     const std::optional<Full>& known, uint64_t time_ms);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_RETENTION_H_
