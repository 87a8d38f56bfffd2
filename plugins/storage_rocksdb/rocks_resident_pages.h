// Tells whether part of a file is in the page cache, without starting any I/O. A read with
// RWF_NOWAIT would start it, and can block while the disk's queue is full.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_RESIDENT_PAGES_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_RESIDENT_PAGES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

namespace grey::rocks {

// Maps the file but never touches the mapping. If the file cannot be opened or mapped, no page
// counts as resident. Any thread.
class ResidentPages {
 public:
  static constexpr size_t kLargestRange = 64 << 10;

  explicit ResidentPages(const std::string& path);
  ~ResidentPages();
  ResidentPages(const ResidentPages&) = delete;
  ResidentPages& operator=(const ResidentPages&) = delete;

  // False also if the range exceeds kLargestRange or the file, or the system cannot tell.
  [[nodiscard]] bool contain(uint64_t offset, size_t size) const;
  // Whether contain() can tell.
  [[nodiscard]] bool covers(uint64_t offset, size_t size) const;
  // Starts reading a covered range into the page cache. May block while the disk's queue is full.
  void prefetch(uint64_t offset, size_t size) const;
  // For direct I/O, opened by the first call, which may block. Negative if that has failed.
  [[nodiscard]] int direct_descriptor() const;
  // Differs between files, and stays when one is opened again.
  [[nodiscard]] uint64_t id() const { return id_; }

 private:
  const std::string path_;
  const uint64_t id_ = std::hash<std::string>()(path_);
  mutable std::once_flag opened_;
  mutable int direct_ = -1;
  char* mapping_ = nullptr;
  uint64_t file_bytes_ = 0;  // 0 without a mapping
};

// A block that was not in the page cache. Does not keep its file open.
struct MissedBlock {
  std::weak_ptr<const ResidentPages> file;
  uint64_t offset = 0;
  size_t size = 0;
  std::string bytes = {};    // once it has been read past the page cache
  bool is_repeated = false;  // it was missed a short while ago too
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_RESIDENT_PAGES_H_
