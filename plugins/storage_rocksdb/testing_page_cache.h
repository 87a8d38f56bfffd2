// For tests of reads that miss the page cache.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_TESTING_PAGE_CACHE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_TESTING_PAGE_CACHE_H_

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "rocks_resident_pages.h"

namespace grey::rocks {

// False if the file system keeps its files in memory.
inline bool evict_tables(const std::string& folder) {
  bool evicted = true;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() != ".sst") continue;
    const int file = ::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) continue;  // a compaction has deleted it
    ::fdatasync(file);
    ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    ::close(file);
    evicted = evicted && !ResidentPages(entry.path()).contain(0, 1);
  }
  return evicted;
}

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_TESTING_PAGE_CACHE_H_
