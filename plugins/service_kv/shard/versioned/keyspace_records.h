// The values of a versioned keyspace's records (docs/formats/keyspaces.md).
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_RECORDS_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_RECORDS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "grey/kv_versioned.h"
#include "shard/value_record.h"

namespace grey::kv {

struct TxnTable;

enum class KeyspacePhase : uint8_t { missing = 0, active = 1, importing = 2, deleting = 3 };

struct KeyspaceState {
  KeyspacePhase phase = KeyspacePhase::missing;
  KvKeyspaceStatus status{};
  uint64_t id = 0;       // the shard's revision at its creation
  uint64_t written = 0;  // the shard's revision at its last change
  // The keyspace's revision is at most the shard's plus this, so a jump to there reuses none.
  uint64_t offset = 0;
  int64_t trimmed = 0;       // the history before this revision is erased
  uint64_t oldest_ms = 0;    // no change after `compacted` is older; 0: there is none
  uint64_t leader_term = 0;  // of the shard, at its last change
  // From feature level 5 on, the term starts at `id` and jumps with the revision. It rises at most
  // once for each entry, so it then exceeds the terms of lost history and of earlier keyspaces.
  bool term_jumps = false;
  // From feature level 6 on. The revision is at most short_floor() plus `offset`, and jumps there.
  bool has_short_floor = false;

  // Where the keyspace continues if its shard does so at this revision, after a loss.
  uint64_t resumed_revision(uint64_t shard_revision) const;
  // Whether it could adopt the short floor at this time.
  bool is_below_short_floor(uint64_t wall_ms) const;
  // False: the history has only the newest revision, which no compaction erases.
  bool has_older_changes() const { return trimmed < status.revision; }
  // Whether a trim would erase anything, or finish a deletion.
  bool has_garbage() const {
    return phase == KeyspacePhase::deleting || trimmed < status.compacted;
  }
};

void write_keyspace_state(const KeyspaceState& state, WireWriter<>* writer);
KeyspaceState read_keyspace_state(WireReader* reader);
// From the value record of the root. If the shard has lost history since the keyspace last changed,
// its revision jumps and everything is compacted; see TxnTable::intact_since.
[[nodiscard]] bool decode_keyspace_state(std::string_view record, const TxnTable& shard,
                                         KeyspaceState* out);

// A *version* is a whole value record. Its value begins with the item's four numbers.
inline constexpr uint32_t kItemHeaderBytes = 4 * sizeof(int64_t);
inline constexpr uint32_t kVersionHeadBytes = kMaxValueHeaderBytes + kItemHeaderBytes;

struct Version {
  ValueRecord record;
  KvVersionedItem item{};  // without its key
};
std::string encode_version(uint64_t shard_revision, const LeaseId& lease,
                           const KvVersionedItem& item);
// It borrows the bytes, which may be cut off after the head. Empty bytes give a missing key.
[[nodiscard]] bool decode_version(std::string_view bytes, Version* out);

// Of the value of a version's record. 0 if it has no lease.
int64_t lease_alias_in(ByteView value);

// A record of the change log begins with this, and continues with the new version, if any.
struct ChangeHeader {
  uint64_t timestamp_ms = 0;
  uint32_t bytes = 0;  // what the change adds to KvKeyspaceStatus::history_bytes
  bool replaces = false;
};
inline constexpr uint32_t kChangeHeaderBytes = 8 + 4 + 1;
// Enough of a record to see whether it is a deletion.
inline constexpr uint32_t kChangeHeadBytes = kChangeHeaderBytes + 1;
void write_change_header(const ChangeHeader& header, WireWriter<WireMemory>* writer);
ChangeHeader read_change_header(WireReader* reader);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_RECORDS_H_
