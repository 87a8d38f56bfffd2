// How partitions and keys of any length stand in LMDB's one ordered space of short keys; specified
// in docs/formats/lmdb-keys.md.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_FORMAT_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_FORMAT_H_

#include <lmdb.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "grey/glue/crc32c.h"
#include "grey/glue/engine.h"
#include "grey/glue/wire.h"

namespace grey::lmdb {

inline constexpr uint8_t kFormatVersion = 1;
inline constexpr uint8_t kFormatVersionWithGaps = 2;
inline constexpr uint8_t kPositionVersion = 1;
inline constexpr uint8_t kImportVersion = 1;

// Of a longer key so many bytes at a time stand in a node; LMDB's keys have 511 at most.
inline constexpr uint64_t kPartBytes = 498;
inline constexpr uint32_t kTopBit = 0x80000000;
inline constexpr uint32_t kMostSpaces = kTopBit - 1;
inline constexpr uint32_t kRecordSpace = 0;
inline constexpr size_t kRegionBytes = 4;

// A code in addition to LMDB's: the key lies in a gap that corruption has left.
inline constexpr int kLostKeys = MDB_KEYEXIST - 1;

inline uint64_t big_endian_at(std::string_view bytes, size_t offset, size_t count) {
  uint64_t value = 0;
  for (size_t i = 0; i < count; ++i) value = value << 8 | static_cast<uint8_t>(bytes[offset + i]);
  return value;
}

inline MDB_val val_of(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}
inline std::string_view text_of(const MDB_val& value) {
  return {static_cast<const char*>(value.mv_data), value.mv_size};
}

// What stands before the keys of a node. Node 0 holds whole keys, or their beginnings.
inline std::string node_prefix(uint32_t space, uint64_t node) {
  std::string prefix;
  append_big_endian(prefix, node == 0 ? kTopBit | space : space, 4);
  if (node != 0) append_big_endian(prefix, node, 8);
  return prefix;
}
// The first place behind a node.
inline std::string behind_node(uint32_t space, uint64_t node) {
  return node == 0 ? node_prefix(space + 1, 0) : node_prefix(space, node + 1);
}

// A space has two regions of stored keys: the top one is node 0, the other holds all further nodes.
inline std::string region_prefix(uint32_t space, bool top) {
  return node_prefix(space, top ? 0 : 1).substr(0, kRegionBytes);
}
inline uint32_t space_of(std::string_view stored_key) {
  return static_cast<uint32_t>(big_endian_at(stored_key, 0, kRegionBytes)) & ~kTopBit;
}
inline bool is_top_link(std::string_view stored_key) {
  return stored_key.size() == kRegionBytes + kPartBytes + 1 &&
         (big_endian_at(stored_key, 0, kRegionBytes) & kTopBit) != 0;
}

// The longest keys are links, which end with a zero byte.
inline std::string stored_key_after(std::string key) {
  constexpr size_t kLongestStoredKey = 511;
  if (key.size() < kLongestStoredKey) return key + '\0';
  ++key.back();
  return key;
}

enum class RecordTag : char { format = 0, position = 1, import = 2 };

// Space 0 holds what the engine keeps for itself.
inline std::string record_key(RecordTag tag, uint32_t partition) {
  std::string key(4, '\0');
  key.push_back(static_cast<char>(tag));
  append_big_endian(key, partition, 4);
  return key;
}

// A release that knows only version 1 would report the keys in a gap as absent.
struct FormatRecord {
  std::set<uint32_t> spaces_with_gaps;
};

inline std::string encode(const FormatRecord& record) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(record.spaces_with_gaps.empty() ? kFormatVersion : kFormatVersionWithGaps);
  for (const uint32_t space : record.spaces_with_gaps) writer.number(space);
  return bytes;
}
inline bool decode(ByteView bytes, FormatRecord* record) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  if (version != kFormatVersionWithGaps) return version == kFormatVersion && reader.done();
  while (reader.remaining() >= 4) record->spaces_with_gaps.insert(reader.number<uint32_t>());
  return reader.done();
}

// What the partition holds, and up to where of the log.
struct PositionRecord {
  uint64_t generation = 1;
  uint32_t space = 0;
  uint64_t applied_index = 0;
  uint64_t applied_term = 0;
  std::string label;  // of the import that made the generation
};

// An import that is not committed.
struct ImportRecord {
  uint32_t space = 0;
  uint64_t applied_index = 0;
  uint64_t applied_term = 0;
  std::string label;
  std::string progress;  // of the last add that is in `space`
};

inline std::string encode(const PositionRecord& record) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kPositionVersion);
  writer.number(record.generation);
  writer.number(record.space);
  writer.number(record.applied_index);
  writer.number(record.applied_term);
  writer.text(record.label);
  return bytes;
}
inline bool decode(ByteView bytes, PositionRecord* record) {
  WireReader reader(bytes);
  if (reader.number<uint8_t>() != kPositionVersion) return false;
  record->generation = reader.number<uint64_t>();
  record->space = reader.number<uint32_t>();
  record->applied_index = reader.number<uint64_t>();
  record->applied_term = reader.number<uint64_t>();
  record->label = reader.text();
  return reader.done();
}

inline std::string encode(const ImportRecord& record) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kImportVersion);
  writer.number(record.space);
  writer.number(record.applied_index);
  writer.number(record.applied_term);
  writer.text(record.label);
  writer.text(record.progress);
  return bytes;
}
inline bool decode(ByteView bytes, ImportRecord* record) {
  WireReader reader(bytes);
  if (reader.number<uint8_t>() != kImportVersion) return false;
  record->space = reader.number<uint32_t>();
  record->applied_index = reader.number<uint64_t>();
  record->applied_term = reader.number<uint64_t>();
  record->label = reader.text();
  record->progress = reader.text();
  return reader.done();
}

// LMDB has no checksums. Each value stands behind one of its key, its size and its head, and one of
// the rest if there is a rest: so a head can be believed without reading the value.
inline constexpr uint64_t kHeadBytes = 64;

inline uint64_t checksum_bytes(uint64_t value_size) {
  return value_size > kHeadBytes ? 8 : 4;
}
inline uint32_t head_checksum(std::string_view key, ByteView value) {
  uint8_t size[8];
  std::memcpy(size, &value.size, 8);
  const ByteView head{value.data, std::min(value.size, kHeadBytes)};
  return crc32c(head, crc32c({size, 8}, crc32c(view_of(key))));
}
inline uint32_t rest_checksum(ByteView value) {
  return crc32c({value.data + kHeadBytes, value.size - kHeadBytes});
}

// The value of an entry that marks a gap: keys from its own up to the next entry's may be lost.
// It is an empty value with an inverted checksum.
inline std::string gap_marker(std::string_view key) {
  std::string stored;
  WireWriter(&stored).number<uint32_t>(~head_checksum(key, view_of(std::string_view(""))));
  return stored;
}

// Writes checksum_bytes(value.size) + value.size bytes.
inline void write_checked(std::string_view key, ByteView value, void* out) {
  WireMemory memory(static_cast<uint8_t*>(out));
  WireWriter writer(&memory);
  writer.number(head_checksum(key, value));
  if (value.size > kHeadBytes) writer.number(rest_checksum(value));
  writer.raw(value);
}
// The value behind its checksums. The rest is checked only if `wanted` reaches beyond the head.
// False when it is damaged.
inline bool read_checked(std::string_view key, std::string_view stored, uint64_t wanted,
                         ByteView* value) {
  WireReader reader(view_of(stored));
  const uint32_t head = reader.number<uint32_t>();
  const bool has_rest = stored.size() > 4 + kHeadBytes;
  const uint32_t rest = has_rest ? reader.number<uint32_t>() : 0;
  if (!reader.ok()) return false;
  *value = reader.rest();
  if (has_rest && value->size <= kHeadBytes) return false;
  if (head != head_checksum(key, *value)) return false;
  return !has_rest || wanted <= kHeadBytes || rest == rest_checksum(*value);
}

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_FORMAT_H_
