// Reads one key. DB::Get of RocksDB 7.8 crashes on the empty blocks of a BlockMask, which iterators
// handle correctly, so every lookup goes through here.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LOOKUP_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LOOKUP_H_

#include <rocksdb/db.h>

#include <atomic>
#include <shared_mutex>

namespace grey::rocks {

// Any thread.
class KeyLookup {
 public:
  // Like DB::Get.
  rocksdb::Status get(rocksdb::DB* db, const rocksdb::ReadOptions& options,
                      const rocksdb::Slice& key, rocksdb::PinnableSlice* value);
  // Never reads a file: Incomplete if that would be needed.
  rocksdb::Status get_cached(rocksdb::DB* db, const rocksdb::Slice& key,
                             rocksdb::PinnableSlice* value);
  // Waits for the calls of DB::Get that are in progress.
  void use_iterators();
  void use_get() { by_iterator_ = false; }

 private:
  std::atomic<bool> by_iterator_{false};
  std::shared_mutex getting_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_LOOKUP_H_
