// How splits and snapshots yield to the storage engine's compactions.
#ifndef GREY_SERVICE_KV_SHARD_ENGINE_BACKLOG_H_
#define GREY_SERVICE_KV_SHARD_ENGINE_BACKLOG_H_

#include <cstdint>

#include "grey/glue/ref.h"
#include "grey/storage.h"
#include "grey/storage_backlog.h"

namespace grey::kv {

// Bytes per second. A copy never stops, because clients can sustain a backlog forever.
inline constexpr uint64_t kBacklogCopyRate = 4 << 20;

inline bool has_compaction_backlog(Storage* storage) {
  const auto backlog = query_interface<StorageBacklog>(storage);
  return backlog && backlog->is_behind() != 0;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_ENGINE_BACKLOG_H_
