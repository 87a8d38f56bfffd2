// The keys of a versioned keyspace's records (docs/formats/keyspaces.md).
//
// A keyspace's *root* is `__keyspace__/{NAME}`. Its state, its keys and its lease aliases are
// users' keys that begin with the root, so backups, quotas, leases and splits need nothing new for
// them.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_KEYS_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_KEYS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "grey/common/reserved_keys.h"
#include "layout/keyspace_levels.h"
#include "shard/lease_id.h"

namespace grey::kv {

// The second byte of the engine keys of a keyspace's history.
inline constexpr uint8_t kOldVersionKind = 0x70;
inline constexpr uint8_t kChangeLogKind = 0x71;
// And of its key index.
inline constexpr uint8_t kKeyIndexKind = 0x72;

// What follows the root in a user's key.
inline constexpr char kAliasMark = '#';
inline constexpr char kKeyMark = '/';
inline constexpr char kKeyspaceEndMark = '0';

inline bool has_mark(std::string_view key, std::string_view root, char mark) {
  return key.size() > root.size() && key.starts_with(root) && key[root.size()] == mark;
}

// The engine key of a user's key.
std::string data_record_key(std::string_view key);
inline std::string_view user_key_in_data(std::string_view engine_key) {
  return engine_key.substr(1);
}

// The engine key of a user's key in the key index. That of the root has the index's progress.
std::string index_key(std::string_view key);
// A longer key is not indexed, because each copy of it costs a large deletion much memory. The
// index then has this record, and is not used. Part of the log's meaning: never change it.
inline constexpr size_t kMaxIndexedKeyBytes = 4096;
inline std::string long_keys_index_key(std::string_view root) {
  return index_key(root) + '!';
}
// Of the keyspace's ErasedDeletions. Deletions and splits treat it as part of the key index.
inline std::string erased_deletions_key(std::string_view root) {
  return index_key(root) + '*';
}
inline std::string_view user_key_in_index(std::string_view engine_key) {
  return engine_key.substr(2);
}

std::string alias_key(std::string_view root, int64_t alias);
int64_t alias_of(std::string_view key);
// It has no random part, so that a restore can derive it.
LeaseId keyspace_lease_id(std::string_view root, int64_t alias, uint64_t ttl_ms);

// Old versions are ordered by key, and then by the revision that replaced them.
std::string old_version_key(std::string_view key, int64_t replaced_at);
// Separates the old versions of lower keys from the others.
std::string old_version_bound(std::string_view key);
bool decode_old_version_key(std::string_view engine_key, std::string* key, int64_t* replaced_at);

// Changes are ordered by revision, and then by their number in it.
std::string change_key(std::string_view root, int64_t revision, uint32_t number,
                       std::string_view key);
std::string change_bound(std::string_view root, int64_t revision);
struct ChangeKey {
  int64_t revision = 0;
  std::string_view key;  // borrowed
};
ChangeKey decode_change_key(std::string_view root, std::string_view engine_key);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_KEYS_H_
