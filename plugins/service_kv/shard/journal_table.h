// The readers of a shard's change journal and their positions (docs/formats/journal.md).
#ifndef GREY_SERVICE_KV_JOURNAL_TABLE_H_
#define GREY_SERVICE_KV_JOURNAL_TABLE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"
#include "grey/status.h"

namespace grey::kv {

inline constexpr uint32_t kJournalLevel = 4;  // the feature level
// These two are part of the format, because replicas must agree on them.
inline constexpr size_t kMaxJournalReaders = 4;
inline constexpr size_t kMaxJournalPoints = 8;  // per reader

using JournalId = std::array<uint8_t, 16>;  // of a reader or a point
inline constexpr JournalId kNoJournalId{};
// The reader of a split. It is not counted among the others, and makes the journal record more than
// users' keys.
inline constexpr JournalId kSplitReader{'s', 'p', 'l', 'i', 't'};

JournalId read_journal_id(WireReader* reader);

struct JournalLimits {
  uint64_t bytes = 0;         // that the reader may leave unacknowledged
  uint64_t retention_ms = 0;  // between two of its points

  bool operator==(const JournalLimits&) const = default;
};

// The part of a fence that makes it a point of a reader.
struct JournalMark {
  JournalId reader{};
  JournalId after{};  // the point that the reader has stored; none: the reader starts here
  JournalLimits limits;
  uint32_t rules_checksum = 0;  // of the access rules that belong to the point
};

struct JournalPoint {
  JournalId id{};  // of its fence
  uint64_t revision = 0;
  uint64_t offset = 0;  // JournalTable::written at the point
  uint32_t rules_checksum = 0;

  bool operator==(const JournalPoint&) const = default;
};

struct JournalReader {
  // Null if the point is not listed.
  const JournalPoint* find(const JournalId& point) const;
  const JournalPoint& acknowledged() const { return points.front(); }

  JournalId id{};
  JournalLimits limits;
  uint64_t renewed_ms = 0;           // an entry timestamp
  std::vector<JournalPoint> points;  // oldest first; never empty

  bool operator==(const JournalReader&) const = default;
};

struct JournalSize {
  uint64_t bytes = 0;
  uint64_t entries = 0;  // an upper bound

  bool operator==(const JournalSize&) const = default;
};

struct JournalTable {
  // Null if there is no such reader.
  const JournalReader* find(const JournalId& reader) const;
  // The point after which the journal is stored. There must be a reader.
  const JournalPoint& start() const;
  uint64_t stored_bytes() const { return readers.empty() ? 0 : written - start().offset; }
  JournalSize size() const;

  uint64_t epoch = 0;
  uint64_t written = 0;      // bytes, including those that have been trimmed
  uint64_t last_change = 0;  // the last revision that may have changed what a backup holds
  std::vector<JournalReader> readers;

  bool operator==(const JournalTable&) const = default;
};

std::string journal_table_key();
std::string encode_journal_table(const JournalTable& table);
// `corruption`, or `incompatible` when a newer version wrote it.
Status decode_journal_table(ByteView bytes, JournalTable* out);

void write_journal_mark(const JournalMark& mark, WireWriter<>* writer);
JournalMark read_journal_mark(WireReader* reader);

// The command that removes a reader, or all readers for kNoJournalId.
Buffer encode_journal_close(const JournalId& reader);
Status decode_journal_close(ByteView bytes, JournalId* reader);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOURNAL_TABLE_H_
