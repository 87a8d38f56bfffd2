// Finds a key in one data block of a table, which RocksDB's public API cannot do.
//
// It handles only the common case: a valid block whose newest entry for the key is a value. The
// caller leaves everything else to RocksDB, including the report of a corrupt block.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_BLOCK_SEARCH_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_BLOCK_SEARCH_H_

#include <zstd.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace grey::rocks {

// The kXXH3 checksum that follows a block and its compression type.
uint32_t block_checksum(std::string_view contents, uint8_t compression);

// Keeps its buffers between searches.
class BlockSearch {
 public:
  static constexpr size_t kLargestBlockBytes = 256 << 10;  // after decompression

  // `stored` is the block with its trailer. The result borrows from it, or is valid until the next
  // call.
  std::optional<std::string_view> find(std::string_view stored, std::string_view key);

 private:
  std::optional<std::string_view> decompress(std::string_view contents, uint8_t compression);
  std::optional<std::string_view> find_entry(std::string_view entries, std::string_view key);

  std::string uncompressed_;
  std::string entry_key_;
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> zstd_{nullptr, ZSTD_freeDCtx};
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_BLOCK_SEARCH_H_
