// Phrases that the backup commands share.
#ifndef GREY_CLI_BACKUP_WORDING_H_
#define GREY_CLI_BACKUP_WORDING_H_

#include <cstdint>
#include <string>

#include "repository/object_names.h"

namespace greyctl::backups {

// "1 key", "2 keys"
inline std::string counted(uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

inline const char* kind_text(const Full& full) {
  return full.anchor ? "continuous" : "full";
}

// A cluster id with the dashes that cluster status shows.
inline std::string cluster_text(std::string digits) {
  for (const size_t at : {20, 16, 12, 8}) digits.insert(at, "-");
  return digits;
}

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_WORDING_H_
