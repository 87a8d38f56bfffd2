// Finds the key ranges in which scans waste more time on deleted keys than a compaction would take.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TOMBSTONES_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TOMBSTONES_H_

#include <rocksdb/metadata.h>

#include <atomic>
#include <cstdint>
#include <mutex>
#include <vector>

#include "rocks_keys.h"

namespace grey::rocks {

// Any thread.
class TombstoneTracker {
 public:
  // A scan of `keys` has stepped over so many deleted keys.
  void record(KeyRange keys, uint64_t skipped);
  // Whether anything was recorded since take_worthwhile().
  bool has_news() const { return has_news_; }

  // Removes and returns the ranges that are worth compacting. The cost is `fixed_bytes` plus every
  // table that overlaps one of them.
  std::vector<KeyRange> take_worthwhile(const std::vector<rocksdb::LiveFileMetaData>& tables,
                                        uint64_t fixed_bytes);

 private:
  struct Waste {
    KeyRange keys;
    uint64_t skipped;
  };

  std::atomic<bool> has_news_{false};
  std::mutex mutex_;
  std::vector<Waste> ranges_;  // disjoint
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TOMBSTONES_H_
