// One page of folders and keys over all shards.
//
// A folder may be in one shard or in all, so a shard's share of the page is unknown. Each shard
// therefore delivers its entries in *chunks*. A chunk continues the previous one, and its size
// follows the shard's share so far.
#ifndef GREY_SERVICE_KV_REQUEST_FOLDER_LISTING_H_
#define GREY_SERVICE_KV_REQUEST_FOLDER_LISTING_H_

#include "grey/kv_folders.h"
#include "request/router.h"

namespace grey::kv {

// As KvFolders::list, on the router's loop. `account` and `demand` may be null.
void list_folders(Router* router, const KvRangeRequest& request, const KvFolderLevel& level,
                  MemoryAccount* account, KvDemand* demand, KvRangeDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_FOLDER_LISTING_H_
