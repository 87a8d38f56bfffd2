#include "rocks_page_cache.h"

#include <fcntl.h>
#include <rocksdb/file_system.h>
#include <sys/uio.h>
#include <unistd.h>

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "rocks_descriptors.h"
#include "rocks_footer.h"
#include "rocks_large_blocks.h"
#include "rocks_quota.h"
#include "rocks_resident_pages.h"

namespace grey::rocks {
namespace {

constexpr int kDontCache = 0x80;  // RWF_DONTCACHE

thread_local bool uncached_reads = false;
thread_local NonBlockingReads::Refused* non_blocking = nullptr;
thread_local std::optional<MissedBlock> missed_block;
thread_local const MissedBlock* awaited_block = nullptr;

// Has a descriptor of its own for uncached reads, from the first of them on: RocksDB does not tell
// the one that it uses.
class Table final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  Table(std::string path, std::unique_ptr<rocksdb::FSRandomAccessFile> file)
      : FSRandomAccessFileOwnerWrapper(std::move(file)),
        path_(std::move(path)),
        resident_(std::make_shared<ResidentPages>(path_)) {}
  ~Table() override {
    if (file_ >= 0) ::close(file_);
  }

  rocksdb::IOStatus Read(uint64_t offset, size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override {
    const bool is_awaited =
        awaited_block && awaited_block->offset == offset && awaited_block->file.lock() == resident_;
    if (is_awaited && awaited_block->bytes.size() == size) {
      *result = {scratch, awaited_block->bytes.copy(scratch, size)};
      return rocksdb::IOStatus::OK();
    }
    if (non_blocking && (non_blocking->read || !(is_awaited || resident_->contain(offset, size)))) {
      if (!non_blocking->read && resident_->covers(offset, size))
        missed_block = MissedBlock{resident_, offset, size};
      non_blocking->read = true;
      return rocksdb::IOStatus::Busy();
    }
    LargeBlockGuard::before_read(size);
    if (uncached_reads && read_uncached(offset, size, result, scratch)) {
      return rocksdb::IOStatus::OK();
    }
    return FSRandomAccessFileOwnerWrapper::Read(offset, size, options, result, scratch, debug);
  }

 private:
  void open() const {
    file_ = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    if (file_ < 0) return;
    (void)::posix_fadvise(file_, 0, 0, POSIX_FADV_RANDOM);  // RocksDB itself reads ahead
    char byte;
    const iovec piece = {&byte, 1};
    if (::preadv2(file_, &piece, 1, 0, kDontCache) == 1) return;
    ::close(std::exchange(file_, -1));  // it cannot be done here
  }

  // False for whatever reason: the usual read says it better.
  bool read_uncached(uint64_t offset, size_t size, rocksdb::Slice* result, char* scratch) const {
    std::call_once(opened_, [this] { open(); });
    if (file_ < 0) return false;
    size_t have = 0;
    while (have < size) {
      const iovec rest = {scratch + have, size - have};
      const ssize_t got = ::preadv2(file_, &rest, 1, static_cast<off_t>(offset + have), kDontCache);
      if (got < 0) return false;
      if (got == 0) break;  // the end of the file
      have += static_cast<size_t>(got);
    }
    *result = rocksdb::Slice(scratch, have);
    return true;
  }

  const std::string path_;
  const std::shared_ptr<const ResidentPages> resident_;
  mutable std::once_flag opened_;
  mutable int file_ = -1;
};

class PageCacheFiles final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "grey.page_cache"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    if (non_blocking) {
      non_blocking->open = true;
      return rocksdb::IOStatus::Busy();
    }
    std::unique_ptr<rocksdb::FSRandomAccessFile> opened;
    const rocksdb::IOStatus status =
        FileSystemWrapper::NewRandomAccessFile(path, options, &opened, debug);
    if (status.ok()) *file = std::make_unique<Table>(path, std::move(opened));
    return status;
  }
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> disk_file_system() {
  return waiting_for_descriptors(with_quota_as_no_space(rocksdb::FileSystem::Default()));
}

std::shared_ptr<rocksdb::FileSystem> with_page_cache(
    const std::shared_ptr<rocksdb::FileSystem>& target) {
  return std::make_shared<PageCacheFiles>(target);
}

rocksdb::Env* page_cache_env() {
  static const std::unique_ptr<rocksdb::Env> env =
      rocksdb::NewCompositeEnv(with_page_cache(with_footer_check(disk_file_system())));
  return env.get();
}

UncachedReads::UncachedReads() {
  uncached_reads = true;
}

UncachedReads::~UncachedReads() {
  uncached_reads = false;
}

NonBlockingReads::NonBlockingReads() {
  non_blocking = &refused_;
  missed_block.reset();
}

NonBlockingReads::~NonBlockingReads() {
  non_blocking = nullptr;
}

AwaitedBlock::AwaitedBlock(const MissedBlock* block) {
  awaited_block = block;
}

AwaitedBlock::~AwaitedBlock() {
  awaited_block = nullptr;
}

std::optional<MissedBlock> take_missed_block() {
  return std::exchange(missed_block, std::nullopt);
}

}  // namespace grey::rocks
