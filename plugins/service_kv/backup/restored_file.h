// What a restore leaves for the node's first start (docs/formats/genesis.md, "After a restore").
#ifndef GREY_SERVICE_KV_RESTORED_FILE_H_
#define GREY_SERVICE_KV_RESTORED_FILE_H_

#include <optional>
#include <vector>

#include "grey/files.h"
#include "grey/status.h"
#include "layout/revision_floor.h"
#include "layout/settings.h"

namespace grey::kv {

struct RestoredFile {
  ClusterSettings settings;  // that the data was laid out for, and the backup
  uint32_t number = 0;       // of the node in them; 0: it has the data of all shards
  std::optional<RestoredRevisions> revisions;  // none: restored before feature level 4
};

std::vector<uint8_t> encode_restored_file(const RestoredFile& restored);
Status decode_restored_file(ByteView bytes, RestoredFile* out);

// Blocking. `not_found` when there is none.
Status load_restored_file(Files* files, RestoredFile* out);
// On stable storage when it returns ok.
Status save_restored_file(Files* files, const RestoredFile& file);
Status remove_restored_file(Files* files);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RESTORED_FILE_H_
