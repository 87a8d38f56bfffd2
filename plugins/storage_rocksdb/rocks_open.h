// Opens a database with any supported version of RocksDB.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_OPEN_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_OPEN_H_

#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace grey::rocks {

enum class OpenMode : uint8_t { read_write, read_only };

// `*db` is null after a failure.
inline rocksdb::Status open_rocksdb(const rocksdb::Options& options, const std::string& path,
                                    OpenMode mode, std::unique_ptr<rocksdb::DB>* db) {
#if ROCKSDB_MAJOR >= 10  // 9.11 added these overloads, and 11 removed those for raw pointers
  std::unique_ptr<rocksdb::DB> opened;
#else
  rocksdb::DB* opened = nullptr;
#endif
  rocksdb::Status status = mode == OpenMode::read_only
                               ? rocksdb::DB::OpenForReadOnly(options, path, &opened)
                               : rocksdb::DB::Open(options, path, &opened);
  *db = std::unique_ptr<rocksdb::DB>(std::exchange(opened, nullptr));
  return status;
}

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_OPEN_H_
