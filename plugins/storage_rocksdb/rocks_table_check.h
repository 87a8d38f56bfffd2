// Finds the unreadable blocks of a table file and the keys that they may hold.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_CHECK_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_CHECK_H_

#include <rocksdb/env.h>
#include <rocksdb/metadata.h>
#include <rocksdb/options.h>

#include <string>
#include <vector>

#include "rocks_block_mask.h"
#include "rocks_keys.h"

namespace grey::rocks {

inline KeyRange key_range_of(const rocksdb::SstFileMetaData& table) {
  return {table.smallestkey, table.largestkey + '\0'};
}

struct TableCheck {
  rocksdb::Status status;  // the first error, if any
  // False if the footer or the index is unreadable, so that the data blocks cannot be found.
  bool located = true;
  BlockSet bad_blocks;  // data blocks only
  std::vector<KeyRange> lost;
};

// For an SstFileReader that uses neither the block cache nor read-ahead.
rocksdb::Options options_for_check(rocksdb::Env* env);

// Whether stored bytes are wrong or unreadable, as opposed to a shortage of resources.
bool is_read_fault(const rocksdb::Status& status);

// Reads the whole file without the block cache. Blocking.
TableCheck check_table(rocksdb::Env* env, const rocksdb::SstFileMetaData& table);

// False if the table is known to have no value in `keys`. Costs one seek at most. Blocking.
bool may_hold_keys(rocksdb::Env* env, const rocksdb::SstFileMetaData& table, const KeyRange& keys);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_CHECK_H_
