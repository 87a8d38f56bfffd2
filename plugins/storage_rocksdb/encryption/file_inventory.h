// Lists the files below the database's directory that may hold users' data, with their keys. It
// reads the directory, so it includes obsolete tables, trash, imports and files unknown to RocksDB.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_INVENTORY_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_INVENTORY_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "encryption/file_header.h"

namespace grey::rocks {

struct StoredFile {
  uint64_t bytes = 0;
  FileHeader header{.kind = FileHeader::Kind::corrupt};  // also if it cannot be read
};

// By path. A table in the trash keeps its former path.
using StoredFiles = std::map<std::string, StoredFile>;

// Any thread.
class FileInventory {
 public:
  FileInventory(std::shared_ptr<rocksdb::FileSystem> disk, std::string directory);

  // Costs one stat() for a table that it has seen before. Omits empty files. Blocking.
  rocksdb::IOStatus list(StoredFiles* files);
  // Makes the next list() read all headers again.
  void forget();

 private:
  rocksdb::IOStatus add_directory(const std::string& directory, StoredFiles* files) const;
  rocksdb::IOStatus add_file(const std::string& path, StoredFiles* files) const;

  const std::shared_ptr<rocksdb::FileSystem> disk_;
  const std::string directory_;
  std::mutex mutex_;
  StoredFiles previous_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_INVENTORY_H_
