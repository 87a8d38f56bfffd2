// Reads one key. DB::Get of RocksDB 7.8 crashes on the empty blocks of a BlockMask, which iterators
// handle correctly, so every lookup goes through here.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LOOKUP_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LOOKUP_H_

#include <rocksdb/db.h>

#include <atomic>

#include "grey/common/striped_mutex.h"
#include "point_reads/lookup_trace.h"

namespace grey::rocks {

// Any thread.
class KeyLookup {
 public:
  // Like DB::Get.
  rocksdb::Status get(rocksdb::DB* db, const rocksdb::ReadOptions& options,
                      const rocksdb::Slice& key, rocksdb::PinnableSlice* value);
  // Uses only the block cache and the page cache. Incomplete if that is not enough, or on an error.
  rocksdb::Status get_cached(rocksdb::DB* db, const rocksdb::Slice& key,
                             rocksdb::PinnableSlice* value, LookupTrace* trace);
  // Waits for the calls of DB::Get that are in progress.
  void use_iterators();
  void use_get() { by_iterator_ = false; }

 private:
  std::atomic<bool> by_iterator_{false};
  // A get that may read files waits for a thread that is opening its table. After meeting a closed
  // table, so many gets use only the block cache.
  std::atomic<int> cautious_gets_{0};
  StripedMutex getting_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LOOKUP_H_
