// Remembers which keys the latest flushes wrote or deleted, until GarbageSurvey takes them.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_FLUSHED_KEYS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_FLUSHED_KEYS_H_

#include <rocksdb/listener.h>
#include <rocksdb/table_properties.h>

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "rocks_keys.h"

namespace grey::rocks {

// A set that may also claim a few keys that were not added.
class ChangedKeys {
 public:
  void add(const rocksdb::Slice& key);
  void add(KeyRange keys);
  void add(const ChangedKeys& other);
  // Call after the last add() and before contains().
  void sort();

  bool empty() const { return bytes_ == 0; }
  bool contains(const std::string& key) const;

 private:
  void count(uint64_t bytes);
  bool has_all() const;

  std::vector<uint32_t> hashes_;
  std::vector<KeyRange> ranges_;
  uint64_t bytes_ = 0;  // that were added; above a limit, the set stands for all keys
};

// A database gets it as a collector factory and as a listener. It adds no properties. Any thread.
class FlushedKeys final : public rocksdb::TablePropertiesCollectorFactory,
                          public rocksdb::EventListener {
 public:
  const char* Name() const override { return "grey.flushed_keys"; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context context) override;
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override;

  // The keys of the flushes that reads have begun to see since the last call, sorted.
  ChangedKeys take();

 private:
  class Collector;

  void written(uint64_t sequence, const ChangedKeys& keys);

  std::mutex mutex_;
  std::map<uint64_t, ChangedKeys> pending_;  // by the last sequence number of their table
  uint64_t completed_sequence_ = 0;
  ChangedKeys completed_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_FLUSHED_KEYS_H_
