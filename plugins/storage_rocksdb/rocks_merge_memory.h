// Limits the memory that merging level 0 needs, by slowing down the writes of large values.
//
// A compaction holds a block of each table twice, and a block is as large as its largest value.
// RocksDB's own write stalls count tables instead, and would stop small writes too.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_MERGE_MEMORY_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_MERGE_MEMORY_H_

#include <rocksdb/table_properties.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>

namespace grey::rocks {

// It observes flushes as a collector, but adds no table properties. Any thread.
class MergeMemory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  explicit MergeMemory(uint64_t budget_bytes) : budget_bytes_(budget_bytes) {}

  const char* Name() const override { return "grey.merge_memory"; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context context) override;

  // Level 0 now consists of the latest `count` tables. Returns the share of the budget they need.
  double set_tables(uint64_t count);
  // Large writes also wait while flushes lag.
  void memtable_sealed() { ++unflushed_memtables_; }
  void set_unflushed_memtables(uint64_t count) { unflushed_memtables_ = count; }
  // See StorageThrottle.
  bool admit_large_write(uint64_t bytes, uint64_t now_ns);

 private:
  class Collector;

  const uint64_t budget_bytes_;
  std::mutex mutex_;
  std::deque<uint64_t> largest_values_;  // one size for each recent table, the latest first
  double share_ = 0;
  uint64_t next_write_ns_ = 0;
  uint64_t last_write_ns_ = 0;
  std::atomic<uint64_t> unflushed_memtables_{0};
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_MERGE_MEMORY_H_
