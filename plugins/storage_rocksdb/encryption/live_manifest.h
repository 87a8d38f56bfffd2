// Moves the open MANIFEST to another key. RocksDB has no call that starts a new MANIFEST, so the
// file is replaced beneath it by a copy with the same name and contents.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_LIVE_MANIFEST_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_LIVE_MANIFEST_H_

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "encryption/encrypted_writer.h"

namespace grey::rocks {

class LiveManifest {
 public:
  // Called between pieces of a copy. It may sleep, and returns false to cancel.
  using Pause = std::function<bool()>;

  LiveManifest(std::string path, std::unique_ptr<EncryptedWriter> writer);
  // The file for RocksDB to write to. Call once.
  static std::unique_ptr<rocksdb::FSWritableFile> as_file(std::shared_ptr<LiveManifest> manifest);

  const std::string& path() const { return path_; }

  // Fills the new file `copy` and renames it to path(). RocksDB's writes wait for the last piece
  // only, and a crash leaves either file complete. Busy if cancelled, or if RocksDB has abandoned
  // this MANIFEST. Blocking; one call at a time.
  rocksdb::IOStatus replace(rocksdb::FileSystem* disk, const std::string& copy_path,
                            std::unique_ptr<EncryptedWriter> copy, const Pause& pause);

 private:
  class Handle;

  rocksdb::IOStatus sync_rename();  // needs mutex_

  const std::string path_;
  std::mutex mutex_;
  std::unique_ptr<EncryptedWriter> writer_;
  bool closed_ = false;  // RocksDB closes a MANIFEST before it deletes it
  std::unique_ptr<rocksdb::FSDirectory> unsynced_directory_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_LIVE_MANIFEST_H_
