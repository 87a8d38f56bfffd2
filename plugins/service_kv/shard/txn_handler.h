// Applies the commands of transactions: one within a shard, and the steps of two-phase commit.
#ifndef GREY_SERVICE_KV_TXN_HANDLER_H_
#define GREY_SERVICE_KV_TXN_HANDLER_H_

#include "shard/command_handlers.h"

namespace grey::kv {

Status apply_txn(const ApplyContext& context);
Status apply_prepare(const ApplyContext& context);
Status apply_commit(const ApplyContext& context);
Status apply_resolve(const ApplyContext& context);
Status apply_verdict(const ApplyContext& context);
Status apply_finish(const ApplyContext& context);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_HANDLER_H_
