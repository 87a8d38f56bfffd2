// The part of `greyctl repair --accept-loss` that concerns splits.
//
// The repair erases every journal, so no copy can continue. A parent starts its copy again, unless
// its children may have served.
#ifndef GREY_SERVICE_KV_UPKEEP_SPLIT_REPAIR_H_
#define GREY_SERVICE_KV_UPKEEP_SPLIT_REPAIR_H_

#include <map>

#include "layout/control_state.h"
#include "upkeep/offline_engine.h"

namespace grey::kv {

using StoredShards = std::map<uint32_t, StoredShard>;  // by group; all that are not gone

// Commits the splits whose children may have served, and finishes those whose parent is lost.
// The logs have been replayed, and all groups will continue after `begin_index`.
void settle_splits(ControlState* state, const StoredShards& shards, uint64_t begin_index,
                   uint64_t now_ms);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_UPKEEP_SPLIT_REPAIR_H_
