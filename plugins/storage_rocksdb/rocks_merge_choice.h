// Chooses tables to merge from their metadata. No I/O.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_MERGE_CHOICE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_MERGE_CHOICE_H_

#include <rocksdb/metadata.h>

#include <cstdint>
#include <string>
#include <vector>

namespace grey::rocks {

using TableList = std::vector<rocksdb::SstFileMetaData>;

// The next two return adjacent tables of level 0 that can be merged within that level, into one of
// at most `max_bytes`. The memtables must have nothing up to `flushed_sequence`.
std::vector<std::string> longest_mergeable_run(const TableList& level, uint64_t flushed_sequence,
                                               uint64_t max_bytes);
// The newest such tables, up to one that is much larger than they are together. A byte is thus
// rewritten only a few times as the level grows.
std::vector<std::string> newest_mergeable_run(const TableList& level, uint64_t flushed_sequence,
                                              uint64_t max_bytes);

struct Merge {
  std::vector<std::string> tables;
  int output_level = 0;
};

// Tables whose tombstones take a large share of what moving them one level down would rewrite. In
// the last level they are rewritten in place. No tables if there is no such merge.
Merge merge_for_tombstones(const rocksdb::ColumnFamilyMetaData& all, int base_level);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_MERGE_CHOICE_H_
