// Decides whether a database may be opened for writing. RocksDB creates a new database wherever
// CURRENT is missing, accepts a truncated MANIFEST, and then deletes all tables that are not
// listed.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_OPEN_CHECK_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_OPEN_CHECK_H_

#include <rocksdb/db.h>

#include <string>

namespace grey::rocks {

// Succeeds if `path` has never held a database, or holds one that opens without losing flushed
// data. Does not change the database. Blocking.
rocksdb::Status check_before_open(const rocksdb::Options& options, const std::string& path);

// Fails if the MANIFEST of `db`, which is open read-only, has lost tables that still exist.
rocksdb::Status check_manifest_is_complete(rocksdb::DB* db);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_OPEN_CHECK_H_
