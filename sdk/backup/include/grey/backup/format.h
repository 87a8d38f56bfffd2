// What a backup holds: all keys of a cluster as they were at one moment (docs/formats/backup.md).
#ifndef GREY_BACKUP_FORMAT_H_
#define GREY_BACKUP_FORMAT_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "grey/bytes.h"

namespace grey::backup {

inline constexpr uint32_t kBackupVersion = 1;
// Only stale backups have it, so that an older release cannot restore one without a warning.
inline constexpr uint32_t kStaleBackupVersion = 2;
// Only backups with access rules or partial transactions have it, so that an older release cannot
// restore one unprotected or without a warning.
inline constexpr uint32_t kRulesBackupVersion = 3;
// Only the files of a chain have it. They cannot be restored until they have been merged.
inline constexpr uint32_t kLinkBackupVersion = 4;
// Only stale backups of a cluster that has split have it, because they name their shards.
inline constexpr uint32_t kNumberedBackupVersion = 5;

using Id = std::array<uint8_t, 16>;

// Where a stale backup got one shard from.
struct ShardSource {
  std::string node;            // its id; empty: no replica was readable, so the shard is missing
  uint64_t last_entry_ms = 0;  // of the newest included log entry, since 1970; 0: unknown
  uint64_t unconfirmed_entries = 0;  // included, but not known to be committed
};

// A cross-shard transaction of which a stale backup may have only some writes.
struct PartialTransaction {
  std::string id;
  uint32_t shard = 0;  // in which it was open
  std::string key;     // the beginning of one of its keys there; may be empty
};

inline constexpr size_t kListedTransactions = 10;

struct Staleness {
  std::vector<ShardSource> shards;       // one per shard
  std::vector<std::string> unreachable;  // ids of the members that did not respond
  std::vector<std::string> unreadable;   // ids of the members with a replica that was skipped
  uint64_t partial_count = 0;            // transactions that may be partial
  std::vector<PartialTransaction> partial{};  // the first of them, up to kListedTransactions
  std::vector<uint32_t> numbers{};            // of `shards` in the cluster; empty: their positions

  uint32_t number_of(size_t position) const {
    return numbers.empty() ? static_cast<uint32_t>(position) : numbers[position];
  }
};

// The revisions of one shard that a file of a chain covers.
struct LinkShard {
  uint64_t after = 0;  // 0 in a base
  uint64_t through = 0;
  uint64_t time_ms = 0;  // the shard's own time at `through`
  uint32_t first_slot = 0;  // it has the slots up to the next shard's first (slots.h)
};

// Makes a file part of a continuous backup. A base has all keys. An increment has changes, in the
// order in which each shard made them.
struct Link {
  bool is_base = false;
  Id follows{};                   // the previous increment; zeros in a base and at a chain's start
  std::vector<LinkShard> shards;  // one per shard; a split adds one
};

// In a file with a link, Item::ttl_ms is the shard time of the expiry, or this bit with the TTL of
// the key's lease. An item with this revision deletes its key.
inline constexpr uint64_t kLeasedItem = uint64_t{1} << 63;
inline constexpr uint64_t kDeletedRevision = 0;

struct Heading {
  Id id{};                // random: two files with the same one are the same
  Id cluster_id{};        // of the cluster it was taken from
  uint64_t taken_ms = 0;  // since 1970, by the clock of the node that made it
  std::string version;    // of greyd
  uint32_t shards = 0;    // for information, as the next three: it fits any number of them
  uint32_t replication_factor = 0;
  uint32_t write_quorum = 0;
  uint32_t read_quorum = 0;
  uint64_t highest_index = 0;      // no revision in it is above this one
  uint64_t held_us = 0;            // for how long writes waited, at most
  std::optional<Staleness> stale;  // none: a point-in-time backup
  std::string access_rules;        // as the service encodes them; empty: the cluster has none
  std::optional<Link> link{};      // excludes `stale`
  bool has_short_revisions = false;  // the cluster's keyspaces have
};

struct Item {
  ByteView key{nullptr, 0};
  ByteView value{nullptr, 0};
  uint64_t revision = 0;
  uint64_t ttl_ms = 0;  // that was left; 0: it stays for ever
};

struct Totals {
  uint64_t items = 0;
  uint64_t bytes = 0;  // of keys and values

  bool operator==(const Totals&) const = default;
};

}  // namespace grey::backup

#endif  // GREY_BACKUP_FORMAT_H_
