// Makes RocksDB treat an exceeded disk quota (EDQUOT) like a full disk. RocksDB recovers from a
// full disk automatically, but stays read-only after any other write error.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_QUOTA_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_QUOTA_H_

#include <rocksdb/file_system.h>

#include <memory>

namespace grey::rocks {

// Wraps `target`: every operation that allocates disk space returns NoSpace for EDQUOT.
std::shared_ptr<rocksdb::FileSystem> with_quota_as_no_space(
    const std::shared_ptr<rocksdb::FileSystem>& target);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_QUOTA_H_
