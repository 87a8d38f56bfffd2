// A file system layer that follows a lookup which must not block. It skips the filters that
// TableLayouts names, and remembers the data block at which the lookup had to stop.
//
// RocksDB searches from the newest data to the oldest, and stops at a range tombstone. When it asks
// for a data block, everything newer has turned out not to hold the key. An entry for the key in
// that block is therefore the result, and the lookup need not be repeated once the block is read.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_LOOKUP_TRACE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_LOOKUP_TRACE_H_

#include <rocksdb/file_system.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "point_reads/table_layouts.h"

namespace grey::rocks {

// Does not keep its file open.
struct DataBlock {
  // Decrypted, with its trailer. Empty if the table has been closed or the read fails. May block.
  std::string_view read(std::string* buffer) const;

  std::weak_ptr<const rocksdb::FSRandomAccessFile> file;
  uint64_t offset = 0;
  size_t size = 0;
};

// While it lives, the layer follows this thread's reads, which must be NonBlockingReads.
class LookupTrace {
 public:
  LookupTrace();
  ~LookupTrace();
  LookupTrace(const LookupTrace&) = delete;
  LookupTrace& operator=(const LookupTrace&) = delete;

  bool has_read = false;                // or tried to
  bool has_stopped = false;             // a read has failed
  std::optional<DataBlock> stopped_at;  // if the first such read was of plain data
};

// `target` returns plaintext.
std::shared_ptr<rocksdb::FileSystem> with_lookup_trace(
    const std::shared_ptr<rocksdb::FileSystem>& target,
    std::shared_ptr<const TableLayouts> layouts);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_POINT_READS_LOOKUP_TRACE_H_
