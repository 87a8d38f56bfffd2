// Rewrites table files in place, without the values that were deleted or overwritten since.
//
// An ordinary compaction needs free space for all of its output, often hundreds of MiB, before it
// deletes any input. A rewrite needs space only for the live part of one table.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_REWRITER_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_REWRITER_H_

#include <rocksdb/db.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "rocks_keys.h"

namespace grey::rocks {

// All methods block. One thread at a time.
class TableRewriter {
 public:
  // Must be applied to the options before the database is opened.
  static void configure(rocksdb::Options* options);

  // Keys in `unreadable` are never looked up, and their values are kept.
  explicit TableRewriter(rocksdb::DB* db, std::vector<KeyRange> unreadable = {});

  // Free disk space, less what the memtables will take.
  uint64_t free_bytes() const;
  // Makes RocksDB postpone every compaction whose input exceeds the space that is free now.
  void limit_compactions() const;

  // Whether an open view may still read values that are obsolete for everyone else.
  bool blocked_by_view() const;
  // Estimates how many bytes a rewrite would free. Empty for a table that cannot be read.
  std::optional<uint64_t> garbage_bytes(const rocksdb::SstFileMetaData& table) const;
  // Replaces adjacent tables of `level` with their live contents.
  rocksdb::Status rewrite(const std::vector<std::string>& tables, int level) const;

  // Whether a durable delete or overwrite hides this value. False if that cannot be determined.
  bool is_obsolete(const rocksdb::Slice& key, const rocksdb::Slice& value) const;
  // The size of the key and its durable value; 0 if it has none. Empty if that is unknown.
  std::optional<uint64_t> durable_entry_bytes(const rocksdb::Slice& key) const;

 private:
  rocksdb::Status get_durable(const rocksdb::Slice& key, bool fill_cache,
                              rocksdb::PinnableSlice* value) const;
  uint64_t property(const std::string& name) const;

  rocksdb::DB* db_;
  const rocksdb::Options options_;
  const std::vector<KeyRange> unreadable_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_REWRITER_H_
