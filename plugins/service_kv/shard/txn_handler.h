// Applies a transaction. Its operations see each other's effects, and each key is written once.
#ifndef GREY_SERVICE_KV_TXN_HANDLER_H_
#define GREY_SERVICE_KV_TXN_HANDLER_H_

#include "shard/command_handlers.h"

namespace grey::kv {

Status apply_txn(const ApplyContext& context);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_HANDLER_H_
