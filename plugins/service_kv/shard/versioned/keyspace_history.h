// Compacts a keyspace's history, and erases what is compacted. Each call does a bounded part.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_HISTORY_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_HISTORY_H_

#include <cstdint>

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

// Part of the log's meaning: never change it.
inline constexpr uint32_t kTrimmedRecords = 1000;

// `more`: further changes may be as old.
Async<> compact_by_age(KeyspaceRun* run, KeyspaceWriter* writer, uint64_t retention_ms, bool* more);
// A command with limits spares the changes of the last seconds, which open watches may have yet to
// read. `more` is set if another call would erase more.
Async<> erase_compacted(KeyspaceRun* run, KeyspaceWriter* writer, bool* more);
// If the history exceeds the command's limit, compacts and erases its oldest changes: at least as
// many bytes as the entry has added, so that writes cannot outrun it. The newest revision stays.
// It never refuses. `more`: another call would erase more.
Async<> limit_history(KeyspaceRun* run, KeyspaceWriter* writer, uint64_t added_bytes, bool* more);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_HISTORY_H_
