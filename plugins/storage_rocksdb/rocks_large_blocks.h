// Lets one scan at a time read blocks of large values.
//
// An iterator holds a block of every level and level-0 table, even outside its range. With values
// of 8 MiB, a scan on each worker would otherwise hold several hundred MiB together.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LARGE_BLOCKS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LARGE_BLOCKS_H_

#include <cstdint>

namespace grey::rocks {

// Covers one scan or get on the current thread, and must outlive its iterator.
class LargeBlockGuard {
 public:
  explicit LargeBlockGuard(uint64_t readahead_bytes = 0);
  ~LargeBlockGuard();
  LargeBlockGuard(const LargeBlockGuard&) = delete;
  LargeBlockGuard& operator=(const LargeBlockGuard&) = delete;

  // Precedes every read of a table. A scan's first large read waits for the other such scans.
  static void before_read(uint64_t bytes);

  [[nodiscard]] bool has_read_large_block() const { return has_read_large_block_; }

 private:
  const uint64_t readahead_bytes_;
  bool has_read_large_block_ = false;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LARGE_BLOCKS_H_
