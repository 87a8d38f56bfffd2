// Commits a batch as one cross-shard transaction, in three log rounds (docs/architecture.md,
// "Shared commits"): hold the keys, stage the members' writes, and decide.
#ifndef GREY_SERVICE_KV_TXN_COMBINE_BATCH_COMMIT_H_
#define GREY_SERVICE_KV_TXN_COMBINE_BATCH_COMMIT_H_

#include "txn/combine/batch.h"

namespace grey::kv {

// Sets the members' fates. Those that still wait were left out, and can join another batch.
// Always suspends.
Async<> commit_batch(Router* router, const BatchMembers* members);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_COMBINE_BATCH_COMMIT_H_
