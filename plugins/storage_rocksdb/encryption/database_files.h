// How the engine and its offline commands reach the database's files, with or without encryption.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_DATABASE_FILES_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_DATABASE_FILES_H_

#include <rocksdb/options.h>

#include <memory>
#include <string>

#include "encryption/encrypted_file_system.h"
#include "encryption/file_inventory.h"
#include "grey/glue/plugin.h"

namespace grey::rocks {

// Must outlive every database that is opened with its options.
class DatabaseFiles {
 public:
  DatabaseFiles(Host* host, const std::string& directory);

  // Call before anything opens or changes the database. `permission_denied`: a file needs a key
  // that the node lacks. `incompatible`: a later release has encrypted a file. Blocking.
  Status check_keys(ErrorText* error);
  // make_options(), with the node's log and, if enabled, encryption.
  rocksdb::Options options() const;
  // RocksDB's message; with encryption, without users' keys.
  std::string printable(const std::string& message) const;

  FileInventory& inventory() { return inventory_; }
  // Both are null without encryption.
  DataKeys* keys() const { return keys_.get(); }
  EncryptedFileSystem* encrypted() const { return encrypted_.get(); }

 private:
  Host* host_;
  Ref<DataKeys> keys_;
  FileInventory inventory_;
  std::shared_ptr<EncryptedFileSystem> encrypted_;
  std::unique_ptr<rocksdb::Env> env_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_DATABASE_FILES_H_
