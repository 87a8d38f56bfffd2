#include "rocks_descriptors.h"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

namespace grey::rocks {
namespace {

constexpr char kNoDescriptor[] = "no file descriptor is left";

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOStatus;

// RocksDB tells the system's error by its text alone. That of ENFILE begins with that of EMFILE.
IOStatus passing(IOStatus status) {
  if (!status.IsIOError() || !status.getState()) return status;
  if (!std::strstr(status.getState(), std::strerror(EMFILE))) return status;
  return IOStatus::NoSpace(kNoDescriptor, status.getState());
}

class WaitingFiles final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "grey.waiting_for_descriptors"; }

  IOStatus NewSequentialFile(const std::string& path, const FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* file,
                             IODebugContext* debug) override {
    return passing(target()->NewSequentialFile(path, options, file, debug));
  }
  IOStatus NewRandomAccessFile(const std::string& path, const FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                               IODebugContext* debug) override {
    return passing(target()->NewRandomAccessFile(path, options, file, debug));
  }
  IOStatus NewWritableFile(const std::string& path, const FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override {
    return passing(target()->NewWritableFile(path, options, file, debug));
  }
  IOStatus ReopenWritableFile(const std::string& path, const FileOptions& options,
                              std::unique_ptr<rocksdb::FSWritableFile>* file,
                              IODebugContext* debug) override {
    return passing(target()->ReopenWritableFile(path, options, file, debug));
  }
  IOStatus NewDirectory(const std::string& path, const rocksdb::IOOptions& options,
                        std::unique_ptr<rocksdb::FSDirectory>* folder,
                        IODebugContext* debug) override {
    return passing(target()->NewDirectory(path, options, folder, debug));
  }
};

}  // namespace

int most_open_tables(int64_t wanted) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return static_cast<int>(wanted);
  const auto most = static_cast<int64_t>(std::min<rlim_t>(limit.rlim_cur / 8, 1 << 30));
  return static_cast<int>(std::min(wanted, most));
}

std::shared_ptr<rocksdb::FileSystem> waiting_for_descriptors(
    std::shared_ptr<rocksdb::FileSystem> target) {
  return std::make_shared<WaitingFiles>(std::move(target));
}

bool lacks_descriptor(const rocksdb::Status& status) {
  return status.IsNoSpace() && status.getState() && std::strstr(status.getState(), kNoDescriptor);
}

}  // namespace grey::rocks
