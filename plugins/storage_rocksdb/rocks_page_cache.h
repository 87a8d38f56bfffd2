// What stays in the system's page cache of the tables that are read.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PAGE_CACHE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PAGE_CACHE_H_

#include <rocksdb/env.h>

#include <memory>
#include <optional>

#include "rocks_resident_pages.h"

namespace grey::rocks {

// RocksDB's own, whose tables heed UncachedReads. For as long as the plugin is loaded.
rocksdb::Env* page_cache_env();

// The layers of that Env, for encryption to build on: the disk with its errors translated, and the
// wrapper that implements the classes below. The wrapper reads stored bytes past its `target`.
std::shared_ptr<rocksdb::FileSystem> disk_file_system();
std::shared_ptr<rocksdb::FileSystem> with_page_cache(
    const std::shared_ptr<rocksdb::FileSystem>& target);

// While it lives, what this thread reads of tables is found in the page cache but not put there,
// but for the tail of a table that is opened for it: for one who reads much and only once, so that
// it drives out nothing that is read often. Before Linux 6.14, and on file systems that cannot,
// such reads are like others.
class UncachedReads {
 public:
  UncachedReads();
  ~UncachedReads();
  UncachedReads(const UncachedReads&) = delete;
  UncachedReads& operator=(const UncachedReads&) = delete;
};

// While it lives, this thread reads only small blocks that are in the page cache, from tables that
// are open. Any other read fails instead of waiting for the disk.
class NonBlockingReads {
 public:
  struct Refused {
    bool read = false;
    bool open = false;
  };

  NonBlockingReads();
  ~NonBlockingReads();
  NonBlockingReads(const NonBlockingReads&) = delete;
  NonBlockingReads& operator=(const NonBlockingReads&) = delete;

  [[nodiscard]] Refused refused() const { return refused_; }

 private:
  Refused refused_;
};

// While it lives, this thread's reads use one block that has been fetched, or wait for its
// prefetch.
class AwaitedBlock {
 public:
  explicit AwaitedBlock(const MissedBlock* block);
  ~AwaitedBlock();
  AwaitedBlock(const AwaitedBlock&) = delete;
  AwaitedBlock& operator=(const AwaitedBlock&) = delete;
};

// The first block that this thread's latest NonBlockingReads missed, if prefetching it would help.
std::optional<MissedBlock> take_missed_block();

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PAGE_CACHE_H_
