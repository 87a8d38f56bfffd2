// Copies what is readable of a corrupt file into a new one. All partitions share one tree, and
// liblmdb can neither write next to a corrupt page nor delete it.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_SALVAGE_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_SALVAGE_H_

#include <map>
#include <set>
#include <string>

#include "lmdb_format.h"
#include "lmdb_state.h"

namespace grey::lmdb {

struct SalvagePlan {
  FormatRecord format;                         // of the old file
  std::map<std::string, std::string> records;  // replace those of the old file
  std::set<uint32_t> spaces;                   // to be copied
};

// Creates a synced database in the empty `directory`. Wherever entries may be missing it stores a
// gap marker, and adds the space to `incomplete`. Returns an LMDB or errno code. Blocking.
int salvage(const FileState& state, const SalvagePlan& plan, const std::string& directory,
            std::set<uint32_t>* incomplete);

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_SALVAGE_H_
