// Where each table has its data blocks and its filter, and which filters lookups skip.
//
// The last level has about 90% of all filter data. A filter helps only lookups of missing keys, and
// loading it costs a read, just like the data block that it might save. So while most lookups that
// read a table find their keys, last-level filters are loaded only as far as they fit in the cache.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_TABLE_LAYOUTS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_TABLE_LAYOUTS_H_

#include <rocksdb/listener.h>
#include <rocksdb/metadata.h>
#include <rocksdb/table_properties.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "grey/common/striped_mutex.h"

namespace grey::rocks {

enum class BlockUse : uint8_t {
  other,           // also any block of an unknown table
  plain_data,      // of a table without range tombstones, so its entries need no further check
  skipped_filter,  // not worth a read
};

// Thread-safe. RocksDB reports new and deleted tables to it.
class TableLayouts final : public rocksdb::EventListener {
 public:
  void add(const std::string& path, const rocksdb::TableProperties& properties);
  // `metadata_bytes` is the part of the block cache that indexes and filters may fill.
  void choose_filters(std::vector<rocksdb::LiveFileMetaData> tables, int last_level,
                      uint64_t metadata_bytes);
  // For each lookup that needed more than the block cache.
  void count_lookup(bool found_key);

  // `table` is a file name without a directory.
  BlockUse use_of(const std::string& table, uint64_t offset) const;

  void OnTableFileCreated(const rocksdb::TableFileCreationInfo& info) override;
  void OnExternalFileIngested(rocksdb::DB* db,
                              const rocksdb::ExternalFileIngestionInfo& info) override;
  void OnTableFileDeleted(const rocksdb::TableFileDeletionInfo& info) override;

 private:
  // A table has its data blocks first, and then its filter.
  struct Layout {
    uint64_t data_bytes = 0;
    uint64_t filter_bytes = 0;
    uint64_t index_bytes = 0;
    bool has_range_tombstones = false;
    bool may_skip_filter = false;
  };

  mutable StripedMutex mutex_;
  std::unordered_map<std::string, Layout> tables_;
  std::atomic<float> missing_share_{0};  // of recent lookups
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_TABLE_LAYOUTS_H_
