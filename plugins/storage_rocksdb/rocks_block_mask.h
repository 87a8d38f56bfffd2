// A file system layer that presents chosen blocks of table files as valid, empty blocks. RocksDB
// can neither compact nor drop a table with an unreadable block; with the block masked it can.
// The files are not modified. Only a read of exactly one block is masked, so read-ahead must be
// off.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_BLOCK_MASK_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_BLOCK_MASK_H_

#include <rocksdb/file_system.h>

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace grey::rocks {

// Blocks of one table file.
struct BlockSet {
  std::map<uint64_t, size_t> size_by_offset;
  bool all = false;
};

// Any thread.
class BlockMask final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "grey.block_mask"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;

  // `table` is a file name without a directory. Applies to files that are already open too.
  void set(const std::string& table, BlockSet blocks);
  bool covers(const std::string& table, uint64_t offset, size_t size) const;

  // Offset and size of the calling thread's latest read through any mask.
  static std::pair<uint64_t, size_t> last_read();

 private:
  std::atomic<bool> empty_{true};
  mutable std::mutex mutex_;
  std::map<std::string, BlockSet> tables_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_BLOCK_MASK_H_
