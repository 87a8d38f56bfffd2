// Phrases that the backup commands share.
#ifndef GREY_CLI_BACKUP_WORDING_H_
#define GREY_CLI_BACKUP_WORDING_H_

#include <cstdint>
#include <string>

#include "encoding.h"
#include "repository/object_names.h"
#include "repository/utc_time.h"

namespace greyctl::backups {

// "1 key", "2 keys"
inline std::string counted(uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

inline const char* kind_text(const Full& full) {
  return full.anchor ? "continuous" : "full";
}

inline std::string missing_increment_text(uint64_t after_ms) {
  return "the increment after " + utc_text(after_ms) + " is missing";
}

inline std::string no_base_text(const Record& first, const Record& last) {
  return "the increments from " + utc_text(first.stamp.time_ms) + " to " +
         utc_text(last.stamp.time_ms) + " have no base and cannot be restored";
}

inline std::string new_chain_advice(const std::string& location) {
  return "'greyctl backup run --to " + escape_for_display(location) +
         " --new-chain' makes the agent start a new chain";
}

// A cluster id with the dashes that cluster status shows.
inline std::string cluster_text(std::string digits) {
  for (const size_t at : {20, 16, 12, 8}) digits.insert(at, "-");
  return digits;
}

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_WORDING_H_
