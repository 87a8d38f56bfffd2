// The file system layer that encrypts new files, and reads both encrypted and plaintext ones.
// Above it, offsets and sizes exclude the header. Below it, the page cache layer sees stored bytes.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ENCRYPTED_FILE_SYSTEM_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ENCRYPTED_FILE_SYSTEM_H_

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "encryption/live_manifest.h"

namespace grey::rocks {

// For one database. Any thread.
class EncryptedFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using IOStatus = rocksdb::IOStatus;
  using IOOptions = rocksdb::IOOptions;
  using IODebugContext = rocksdb::IODebugContext;
  using FileOptions = rocksdb::FileOptions;

  // `keys` is borrowed, and used only to open files.
  EncryptedFileSystem(const std::shared_ptr<rocksdb::FileSystem>& disk, DataKeys* keys);
  const char* Name() const override { return "grey.encryption"; }

  // Puts the MANIFEST at `path` under the active key, by way of the temporary file `copy_path`.
  // Busy unless RocksDB is writing to it. See LiveManifest::replace().
  IOStatus rewrite_manifest(const std::string& path, const std::string& copy_path,
                            const LiveManifest::Pause& pause);
  // The keys of files that are being created, and may have no header yet.
  std::vector<uint64_t> keys_of_new_files();

  IOStatus NewSequentialFile(const std::string& path, const FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* file,
                             IODebugContext* debug) override;
  IOStatus NewRandomAccessFile(const std::string& path, const FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                               IODebugContext* debug) override;
  IOStatus NewWritableFile(const std::string& path, const FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override;
  // A sync, which is all that an ingestion needs, is cheap. The first append copies the file.
  IOStatus ReopenWritableFile(const std::string& path, const FileOptions& options,
                              std::unique_ptr<rocksdb::FSWritableFile>* file,
                              IODebugContext* debug) override;
  IOStatus GetFileSize(const std::string& path, const IOOptions& options, uint64_t* size,
                       IODebugContext* debug) override;
  IOStatus GetChildrenFileAttributes(const std::string& directory, const IOOptions& options,
                                     std::vector<rocksdb::FileAttributes>* files,
                                     IODebugContext* debug) override;

  // With the engine's options, RocksDB needs none of these.
  IOStatus ReuseWritableFile(const std::string&, const std::string&, const FileOptions&,
                             std::unique_ptr<rocksdb::FSWritableFile>*, IODebugContext*) override {
    return refuse_overwrite();
  }
  IOStatus NewRandomRWFile(const std::string&, const FileOptions&,
                           std::unique_ptr<rocksdb::FSRandomRWFile>*, IODebugContext*) override {
    return refuse_overwrite();
  }
  IOStatus NewMemoryMappedFileBuffer(const std::string&,
                                     std::unique_ptr<rocksdb::MemoryMappedFileBuffer>*) override {
    return refuse_overwrite();
  }
  IOStatus Truncate(const std::string&, size_t, const IOOptions&, IODebugContext*) override {
    return refuse_overwrite();
  }

 private:
  class ReopenedFile;

  IOStatus load_key(const std::string& path, const FileHeader& header, FileCipher* cipher) const;
  IOStatus create(const std::string& path, const FileOptions& options,
                  std::unique_ptr<EncryptedWriter>* writer);
  IOStatus create_under(uint64_t key_id, const std::string& path, const FileOptions& options,
                        std::unique_ptr<EncryptedWriter>* writer);

  const std::shared_ptr<rocksdb::FileSystem> disk_;
  DataKeys* const keys_;
  const std::shared_ptr<CipherContexts> contexts_ = std::make_shared<CipherContexts>();
  std::mutex new_files_mutex_;
  std::multiset<uint64_t> keys_of_new_files_;
  std::mutex manifest_mutex_;
  std::weak_ptr<LiveManifest> manifest_;  // the latest
};

bool is_manifest(std::string_view path);
// Whether a file could not be opened for lack of its key. Such a file may be intact.
bool lacks_key(const rocksdb::Status& status);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ENCRYPTED_FILE_SYSTEM_H_
