// Runs, on its own thread, the compactions that RocksDB does not schedule:
//
// - What is left of dropped and replaced partitions, which would take disk space indefinitely.
// - Ranges whose deleted keys slow scans down (TombstoneTracker).
// - Tables whose tombstones take much space, after many small keys were deleted.
// - Tables of earlier releases, whose index and filter are read whole, if they crowd the cache.
// - Runs of small tables, which ascending keys leave behind, if there are too many to keep open.
//
// The same thread keeps the engine's TableLayouts up to date.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_COMPACTOR_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_COMPACTOR_H_

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "rocks_engine.h"

namespace grey::rocks {

class Compactor {
 public:
  explicit Compactor(RocksEngine* engine) : engine_(engine) {}
  ~Compactor() { stop(); }
  Compactor(const Compactor&) = delete;
  Compactor& operator=(const Compactor&) = delete;

  // After the engine was opened for writing.
  void start(uint64_t block_cache_bytes);
  // Before the engine is closed. Blocks for the rewrite of one table at most.
  void stop();

 private:
  void run(uint64_t block_cache_bytes);
  void read_table_properties(uint64_t block_cache_bytes);
  void choose_filters(uint64_t block_cache_bytes);
  void find_unpartitioned_tables(const rocksdb::TablePropertiesCollection& all,
                                 uint64_t block_cache_bytes);
  bool has_space() const;
  void drop_unused_data();
  void drop_tombstones();
  void merge_tombstones();
  bool compact(const KeyRange& keys, rocksdb::BottommostLevelCompaction last_level);
  void partition_next_table();
  void merge_small_tables();
  bool rewrite(const std::vector<std::string>& tables, int level,
               uint64_t max_table_bytes = UINT64_MAX);

  RocksEngine* engine_;
  std::mutex mutex_;
  std::condition_variable stopped_;
  bool running_ = false;
  std::thread thread_;

  // Used by the thread only.
  bool has_unused_data_ = false;
  uint64_t filters_version_ = 0;  // of the table list, when the filters were chosen
  uint64_t merged_version_ = 0;   // of the table list, when no tombstones were worth a merge
  std::vector<std::string> unpartitioned_;  // file names, the next one last
  std::string unmergeable_count_;           // of tables in the last level when none could be merged
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_COMPACTOR_H_
