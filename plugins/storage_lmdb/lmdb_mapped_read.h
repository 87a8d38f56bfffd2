// Survives SIGBUS, which is how a mapped file reports an I/O error or a missing tail.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_MAPPED_READ_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_MAPPED_READ_H_

#include <atomic>

namespace grey::lmdb {

// While it exists, a page that this thread cannot read is replaced with zeros, which fail every
// later check, and `faulted` is set. The file must then be mapped again before it is written.
class MappedRead {
 public:
  explicit MappedRead(std::atomic<bool>* faulted);
  ~MappedRead();
  MappedRead(const MappedRead&) = delete;
  MappedRead& operator=(const MappedRead&) = delete;

 private:
  std::atomic<bool>* outer_;
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_MAPPED_READ_H_
