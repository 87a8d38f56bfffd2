// The index of a keyspace's keys, which lets a count skip the values (docs/formats/keyspaces.md).
//
// Backups do not carry it, and writes below feature level 5 do not maintain it. A progress record
// therefore says how far it is known to be right, and the janitor has the rest built.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEY_INDEX_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEY_INDEX_H_

#include <string_view>

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

Async<> check_key_index(KeyspaceRun* run, std::string_view root, uint64_t keyspace_id,
                        bool* is_complete);
// Whether the index has all keys of the run's keyspace.
Async<> can_count_by_index(KeyspaceRun* run, bool* out);
// For a keyspace that the run has just created.
void begin_key_index(const KeyspaceRun& run, KeyspaceWriter* writer);
// Makes the next part of the index agree with the keys.
Async<> extend_key_index(KeyspaceRun* run, KeyspaceWriter* writer, bool* more);

// Of a record of the index.
int64_t indexed_create_revision(const EngineRecord& record);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEY_INDEX_H_
