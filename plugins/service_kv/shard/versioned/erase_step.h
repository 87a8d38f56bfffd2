// One log entry of a range deletion that is too large for a single one.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_ERASE_STEP_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_ERASE_STEP_H_

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

// A step ends with the key that reaches one of these. Part of the log's meaning: never change them.
inline constexpr uint32_t kEraseStepKeys = 1000;
inline constexpr uint32_t kEraseStepBytes = 1 << 20;

// Runs kEraseStep.
Async<> run_erase_step(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_ERASE_STEP_H_
