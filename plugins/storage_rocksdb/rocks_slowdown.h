// Keeps RocksDB's write slowdown from becoming a complete stop.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SLOWDOWN_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SLOWDOWN_H_

#include <rocksdb/db.h>

#include <atomic>
#include <cstdint>

namespace grey::rocks {

// While compactions are behind, RocksDB limits the write rate. It also counts the writes that it
// refuses because of `no_slowdown`, so frequent retries would use up the whole rate, and none would
// succeed. After a refusal, this class therefore refuses such writes itself until the rate has
// covered the refused write and its retry. Any thread.
class SlowdownGate {
 public:
  rocksdb::Status write(rocksdb::DB* db, const rocksdb::WriteOptions& options,
                        rocksdb::WriteBatch* batch);

 private:
  bool is_closed(rocksdb::DB* db);
  void close(rocksdb::DB* db, uint64_t refused_bytes);

  std::atomic<uint64_t> closed_until_ns_{0};  // 0 while the gate is open
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SLOWDOWN_H_
