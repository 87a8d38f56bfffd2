// A request to a versioned keyspace, as a log entry or as the payload of a read
// (docs/formats/keyspaces.md).
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_COMMAND_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_COMMAND_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/kv_versioned.h"
#include "grey/kv_watch.h"
#include "shard/internal_codes.h"
#include "shard/shard_clock.h"

namespace grey::kv {

// What one log entry may visit and hold in memory. They are part of the log's meaning: never change
// them.
inline constexpr uint32_t kMaxEntryKeys = 10'000;
inline constexpr uint64_t kMaxEntryBytes = 32 << 20;
// Of a read's result, which must fit into a peer frame.
inline constexpr uint64_t kMaxKeyspaceResultBytes = 48 << 20;

// The service's own verbs. Their arguments and effects are in keyspace_ops.h.
inline constexpr KvVersionedVerb kCreateKeyspace{64};
inline constexpr KvVersionedVerb kDeleteKeyspace{65};
inline constexpr KvVersionedVerb kTrimKeyspace{66};
inline constexpr KvVersionedVerb kBeginImport{67};
inline constexpr KvVersionedVerb kImportItems{68};
inline constexpr KvVersionedVerb kEndImport{69};
inline constexpr KvVersionedVerb kReadChanges{70};
inline constexpr KvVersionedVerb kListKeyspaces{71};
// These need kKeyspaceLimitsLevel.
inline constexpr KvVersionedVerb kListLeaseKeys{72};
inline constexpr KvVersionedVerb kEraseStep{73};
inline constexpr KvVersionedVerb kExtendKeyIndex{74};
inline constexpr KvVersionedVerb kClearKeyspace{75};
// This needs kKeyspaceExtensionsLevel.
inline constexpr KvVersionedVerb kSkipUnchanged{76};

// From kKeyspaceExtensionsLevel on, these replace the limits of grey/kv_versioned.h. A value and
// its predecessor must fit into kMaxEntryBytes. The TTL is etcd's limit.
inline constexpr uint64_t kMaxKeyspaceValueBytes = 12 << 20;
inline constexpr uint64_t kMaxKeyspaceLeaseTtlMs = 9'000'000'000'000;

inline constexpr auto kRevisionCompacted = static_cast<KvCode>(kKvCompacted);
inline constexpr auto kFutureRevision = static_cast<KvCode>(kKvFutureRevision);
inline constexpr auto kNoKeyspace = static_cast<KvCode>(kKvNoKeyspace);
inline constexpr auto kNoKeyspaceLease = static_cast<KvCode>(kKvNoLease);
inline constexpr auto kLeaseExists = static_cast<KvCode>(kKvLeaseExists);

// A client's first attempt gets these two.
inline constexpr uint64_t kFirstAllowanceBytes = 30 << 10;
inline constexpr uint64_t kAllowancePerPayloadByte = 2;
// With this allowance, only the limits of any entry and kMaxEntryReadBytes apply.
inline constexpr uint32_t kWholeAllowance = UINT32_MAX;

// What a write declares from feature level 5 on. All replicas enforce it alike.
struct KeyspaceLimits {
  // Bytes of stored data that it may read, and also bytes that it may hold. 0: it is the service's
  // own, and bounds its work itself.
  uint32_t allowance_bytes = 0;
  uint64_t history_bytes = 0;  // 0: no limit
  // Unless it is empty, the command may only use leases whose keys all have one of these prefixes.
  std::vector<std::string> lease_scope = {};
  // From feature level 6 on; see erased_deletions.h. The next one requires it.
  bool tracks_deletions = false;
  bool has_short_revisions = false;  // the cluster does; see layout/short_revisions.h
};

// Keys and ends begin with the root, and an end is never a single zero byte. All bytes are
// borrowed.
struct KeyspaceCommand {
  std::string_view root;
  std::vector<KvVersionedOperation> operations;
  uint64_t result_bytes = kMaxKeyspaceResultBytes;  // the limit of a read
  ShardTime stamp = 0;
  std::optional<KeyspaceLimits> limits;

  const KvVersionedOperation& first() const { return operations.front(); }
  bool tracks_deletions() const { return limits && limits->tracks_deletions; }
  bool has_short_revisions() const { return limits && limits->has_short_revisions; }
};

// What routing needs to know of a command, without decoding its operations.
struct KeyspaceCommandHead {
  KvVersionedVerb verb{};
  bool writes = false;
  bool adds_data = false;
  std::string_view root;
  uint32_t allowance_bytes = 0;
};

inline constexpr uint64_t kKeyspaceStampOffset = 4;

// Whether the verbs are known, and the transactions nest properly.
bool is_well_formed(std::span<const KvVersionedOperation> operations);
// Takes keys and ends as the SDK does, and puts them under the root.
Buffer encode_keyspace_command(std::string_view root,
                               std::span<const KvVersionedOperation> operations,
                               uint64_t result_bytes = kMaxKeyspaceResultBytes);
// A copy of a well-formed command that writes, with these limits instead of any that it has.
Buffer with_limits(ByteView command, const KeyspaceLimits& limits);
[[nodiscard]] bool decode_keyspace_command(ByteView bytes, KeyspaceCommand* out);
// Zeros for other commands.
KeyspaceCommandHead keyspace_command_head(ByteView bytes);
bool is_stamped_keyspace_command(ByteView bytes);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_COMMAND_H_
