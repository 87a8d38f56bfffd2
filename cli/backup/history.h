// What a repository holds of one cluster, according to the names of its objects.
#ifndef GREY_CLI_BACKUP_HISTORY_H_
#define GREY_CLI_BACKUP_HISTORY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "clock.h"
#include "repository/object_names.h"
#include "repository/object_store.h"

namespace greyctl::backups {

// The largest plausible difference between two clocks.
inline constexpr uint64_t kClockSkewMs = uint64_t{15} * 60'000;

inline bool is_in_future(uint64_t time_ms) {
  return time_ms > now_ms() + kClockSkewMs;
}

using Records = std::vector<Record>;  // Sorted.

struct History {
  std::string cluster;
  std::vector<Full> fulls;             // Oldest first.
  std::map<uint64_t, Records> chains;  // Those that have been listed.

  // Of the base's chain. Empty for a backup that is not a base.
  const Records& records_of(const Full& full) const;
  bool has_base(uint64_t chain) const;
};

// The full backups of `cluster`, or of every cluster if it is empty. Lists no chains.
std::vector<History> list_histories(ObjectStore& store, const std::string& cluster);
// The same for one cluster, which may have no backups.
History list_history(ObjectStore& store, const std::string& cluster);

void list_all_chains(ObjectStore& store, History& history);
// The anchor's chain, from the anchor on.
Records list_chain_from(ObjectStore& store, const std::string& cluster, const Anchor& anchor);

// For each record, whether an unbroken series of increments leads to it from the anchor. That
// excludes the anchor itself, but not its notes. Retries and takeovers can fork a chain.
std::vector<bool> reachable_from(const Anchor& anchor, const Records& records);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_HISTORY_H_
