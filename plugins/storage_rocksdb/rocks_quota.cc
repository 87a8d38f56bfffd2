#include "rocks_quota.h"

#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

namespace grey::rocks {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// RocksDB keeps only the text of an errno.
IOStatus translate_quota(IOStatus status) {
  if (!status.IsIOError() || !status.getState()) return status;
  if (!std::strstr(status.getState(), std::strerror(EDQUOT))) return status;
  IOStatus full = IOStatus::NoSpace(status.getState());
  full.SetRetryable(true);  // as RocksDB does for ENOSPC
  return full;
}

class QuotaFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    return translate_quota(target()->Append(data, options, debug));
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& checksum, IODebugContext* debug) override {
    return translate_quota(target()->Append(data, options, checksum, debug));
  }
  IOStatus PositionedAppend(const rocksdb::Slice& data, uint64_t offset, const IOOptions& options,
                            IODebugContext* debug) override {
    return translate_quota(target()->PositionedAppend(data, offset, options, debug));
  }
  IOStatus PositionedAppend(const rocksdb::Slice& data, uint64_t offset, const IOOptions& options,
                            const rocksdb::DataVerificationInfo& checksum,
                            IODebugContext* debug) override {
    return translate_quota(target()->PositionedAppend(data, offset, options, checksum, debug));
  }
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    return translate_quota(target()->Truncate(size, options, debug));
  }
  IOStatus RangeSync(uint64_t offset, uint64_t size, const IOOptions& options,
                     IODebugContext* debug) override {
    return translate_quota(target()->RangeSync(offset, size, options, debug));
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return translate_quota(target()->Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return translate_quota(target()->Fsync(options, debug));
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    return translate_quota(target()->Close(options, debug));
  }
};

class QuotaFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "grey.quota_as_no_space"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override {
    return wrap(target()->NewWritableFile(path, options, file, debug), file);
  }
  IOStatus ReopenWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                              std::unique_ptr<rocksdb::FSWritableFile>* file,
                              IODebugContext* debug) override {
    return wrap(target()->ReopenWritableFile(path, options, file, debug), file);
  }
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* debug) override {
    return translate_quota(target()->RenameFile(from, to, options, debug));
  }
  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                    IODebugContext* debug) override {
    return translate_quota(target()->LinkFile(from, to, options, debug));
  }

 private:
  static IOStatus wrap(IOStatus opened, std::unique_ptr<rocksdb::FSWritableFile>* file) {
    if (opened.ok()) *file = std::make_unique<QuotaFile>(std::move(*file));
    return translate_quota(std::move(opened));
  }
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> with_quota_as_no_space(
    const std::shared_ptr<rocksdb::FileSystem>& target) {
  return std::make_shared<QuotaFileSystem>(target);
}

}  // namespace grey::rocks
