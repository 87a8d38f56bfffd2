// The semantics of the split command in a child.
#ifndef GREY_SERVICE_KV_SHARD_SPLIT_LOAD_H_
#define GREY_SERVICE_KV_SHARD_SPLIT_LOAD_H_

#include "shard/command_handlers.h"
#include "shard/split_command.h"

namespace grey::kv {

Buffer encode_intake(const Intake& intake);

// For `load` and `open`.
Status apply_split_load(const ApplyContext& context, const SplitCommand& command);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_SPLIT_LOAD_H_
