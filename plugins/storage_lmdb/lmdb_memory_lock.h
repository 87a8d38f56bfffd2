// Keeps LMDB's lock table off the disk. LMDB writes it through a shared mapping, and such a write
// raises SIGBUS when a full file system cannot allocate a block for it. Only this process uses the
// table, because the data directory has a lock of its own.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_MEMORY_LOCK_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_MEMORY_LOCK_H_

#include <sys/mman.h>
#include <unistd.h>

#include <string>

namespace grey::lmdb {

// While it lives, `lock.mdb` in the directory is a symbolic link to an anonymous file; hold it
// around mdb_env_open. Without /proc or symbolic links, LMDB creates its usual file.
class MemoryLockFile {
 public:
  explicit MemoryLockFile(const std::string& directory)
      : link_(directory + "/lock.mdb"), file_(::memfd_create("lmdb-lock", MFD_CLOEXEC)) {
    const std::string target = "/proc/self/fd/" + std::to_string(file_);
    ::unlink(link_.c_str());
    if (::access(target.c_str(), R_OK | W_OK) != 0) return;
    linked_ = ::symlink(target.c_str(), link_.c_str()) == 0;
  }
  ~MemoryLockFile() {
    if (linked_) ::unlink(link_.c_str());
    if (file_ >= 0) ::close(file_);
  }
  MemoryLockFile(const MemoryLockFile&) = delete;
  MemoryLockFile& operator=(const MemoryLockFile&) = delete;

 private:
  const std::string link_;
  const int file_;
  bool linked_ = false;
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_MEMORY_LOCK_H_
