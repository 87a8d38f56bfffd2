#include "point_reads/block_search.h"

#include <lz4.h>
#include <rocksdb/compression_type.h>
#include <xxhash.h>

#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"
#include "rocks_varint.h"

namespace grey::rocks {
namespace {

constexpr size_t kBlockTrailerBytes = 5;  // compression type (1), checksum (4)
constexpr size_t kKeyTrailerBytes = 8;    // entry type (1), sequence number (7)
constexpr char kValueEntry = 1;

uint32_t take_last_word(std::string_view* bytes) {
  const std::string_view word = bytes->substr(bytes->size() - sizeof(uint32_t));
  bytes->remove_suffix(word.size());
  return WireReader(view_of(word)).number<uint32_t>();
}

// A block ends with the offsets of its restart points and their count. Empty if it is malformed.
std::string_view entries_of_block(std::string_view block) {
  if (block.size() < sizeof(uint32_t)) return {};
  const uint64_t restart_bytes = uint64_t{take_last_word(&block)} * sizeof(uint32_t);
  if (restart_bytes == 0 || restart_bytes > block.size()) return {};
  return block.substr(0, block.size() - restart_bytes);
}

}  // namespace

uint32_t block_checksum(std::string_view contents, uint8_t compression) {
  constexpr uint32_t kTypeMultiplier = 0x6b9083d9;
  return static_cast<uint32_t>(XXH3_64bits(contents.data(), contents.size())) ^
         (compression * kTypeMultiplier);
}

std::optional<std::string_view> BlockSearch::find(std::string_view stored, std::string_view key) {
  if (stored.size() <= kBlockTrailerBytes || stored.size() > kLargestBlockBytes) return {};
  const uint32_t checksum = take_last_word(&stored);
  const auto compression = static_cast<uint8_t>(stored.back());
  stored.remove_suffix(1);
  if (checksum != block_checksum(stored, compression)) return {};
  const std::optional<std::string_view> block = decompress(stored, compression);
  return block ? find_entry(entries_of_block(*block), key) : std::nullopt;
}

std::optional<std::string_view> BlockSearch::decompress(std::string_view contents,
                                                        uint8_t compression) {
  if (compression == rocksdb::kNoCompression) return contents;
  const uint64_t size = take_varint(&contents);
  if (size > kLargestBlockBytes) return {};
  if (uncompressed_.size() < size) uncompressed_.resize(size);
  bool is_complete = false;
  if (compression == rocksdb::kLZ4Compression) {
    const auto expected = static_cast<int>(size);
    is_complete = LZ4_decompress_safe(contents.data(), uncompressed_.data(),
                                      static_cast<int>(contents.size()), expected) == expected;
  } else if (compression == rocksdb::kZSTD) {
    if (!zstd_) zstd_.reset(ZSTD_createDCtx());
    is_complete = zstd_ && ZSTD_decompressDCtx(zstd_.get(), uncompressed_.data(), size,
                                               contents.data(), contents.size()) == size;
  }
  if (!is_complete) return {};
  return std::string_view(uncompressed_.data(), size);
}

// Entries are sorted by key, newest first. Each stores only the end of its key that differs from
// the previous one.
std::optional<std::string_view> BlockSearch::find_entry(std::string_view entries,
                                                        std::string_view key) {
  size_t key_bytes = 0;
  while (!entries.empty()) {
    const uint64_t shared = take_varint(&entries);
    const uint64_t own = take_varint(&entries);
    const uint64_t value_bytes = take_varint(&entries);
    if (shared > key_bytes || own > entries.size() || value_bytes > entries.size() - own) break;
    key_bytes = shared + own;
    if (entry_key_.size() < key_bytes) entry_key_.resize(key_bytes);
    entries.copy(entry_key_.data() + shared, own);
    if (key_bytes == key.size() + kKeyTrailerBytes && entry_key_.starts_with(key)) {
      if (entry_key_[key.size()] != kValueEntry) break;
      return entries.substr(own, value_bytes);
    }
    entries.remove_prefix(own + value_bytes);
  }
  return {};
}

}  // namespace grey::rocks
