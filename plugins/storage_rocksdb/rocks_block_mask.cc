#include "rocks_block_mask.h"

#include <cstring>
#include <utility>

#include "point_reads/block_search.h"

namespace grey::rocks {
namespace {

constexpr size_t kEmptyBlockBytes = 9;  // restart count, compression type, checksum

thread_local std::pair<uint64_t, size_t> latest_table_read;

// Zeros form an uncompressed block without restart points, which has no entries.
void write_empty_block(char* block, size_t size) {
  const size_t checked = size - sizeof(uint32_t);
  std::memset(block, 0, checked);
  const uint32_t checksum = block_checksum({block, checked - 1}, 0);
  std::memcpy(block + checked, &checksum, sizeof(checksum));
}

class MaskedTable final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  MaskedTable(const BlockMask* mask, std::string name, uint64_t bytes,
              std::unique_ptr<rocksdb::FSRandomAccessFile> file)
      : FSRandomAccessFileOwnerWrapper(std::move(file)),
        mask_(mask),
        name_(std::move(name)),
        bytes_(bytes) {}

  rocksdb::IOStatus Read(uint64_t offset, size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override {
    latest_table_read = {offset, size};
    if (size < kEmptyBlockBytes || !mask_->covers(name_, offset, size)) {
      rocksdb::IOStatus status = target()->Read(offset, size, options, result, scratch, debug);
      // RocksDB's read-ahead aborts, or uses stale bytes, if a file has shrunk since it was opened.
      const bool truncated =
          status.ok() && result->size() < size && offset + result->size() < bytes_;
      return truncated ? rocksdb::IOStatus::Corruption("truncated table ./" + name_) : status;
    }
    write_empty_block(scratch, size);
    *result = rocksdb::Slice(scratch, size);
    return rocksdb::IOStatus::OK();
  }

 private:
  const BlockMask* mask_;
  const std::string name_;
  const uint64_t bytes_;
};

}  // namespace

rocksdb::IOStatus BlockMask::NewRandomAccessFile(const std::string& path,
                                                 const rocksdb::FileOptions& options,
                                                 std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                                 rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
  uint64_t bytes = 0;
  if (status.ok()) status = target()->GetFileSize(path, options.io_options, &bytes, debug);
  if (!status.ok()) return status;
  *file = std::make_unique<MaskedTable>(this, path.substr(path.rfind('/') + 1), bytes,
                                        std::move(*file));
  return status;
}

void BlockMask::set(const std::string& table, BlockSet blocks) {
  const std::lock_guard lock(mutex_);
  tables_[table] = std::move(blocks);
  empty_ = false;
}

bool BlockMask::covers(const std::string& table, uint64_t offset, size_t size) const {
  if (empty_) return false;
  const std::lock_guard lock(mutex_);
  const auto found = tables_.find(table);
  if (found == tables_.end()) return false;
  const BlockSet& blocks = found->second;
  const auto block = blocks.size_by_offset.find(offset);
  return blocks.all || (block != blocks.size_by_offset.end() && block->second == size);
}

std::pair<uint64_t, size_t> BlockMask::last_read() {
  return latest_table_read;
}

}  // namespace grey::rocks
