// Writes a new encrypted file.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ENCRYPTED_WRITER_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ENCRYPTED_WRITER_H_

#include <memory>

#include "encryption/file_cipher.h"

namespace grey::rocks {

// Encrypts each offset at most once: it only appends, and a failed write is final.
//
// It never reports direct I/O to RocksDB, which would pad the last page and later overwrite the
// padding under the same keystream. It aligns the writes itself, and pads after encrypting.
class EncryptedWriter final : public rocksdb::FSWritableFile {
 public:
  using IOStatus = rocksdb::IOStatus;
  using IOOptions = rocksdb::IOOptions;
  using IODebugContext = rocksdb::IODebugContext;

  // `file` is empty. Call write_header() first.
  EncryptedWriter(std::unique_ptr<rocksdb::FSWritableFile> file, const FileCipher& cipher);
  IOStatus write_header(const FileHeader& header);

  const FileCipher& cipher() const { return cipher_; }
  uint64_t size() const { return size_; }  // without the header
  bool has_failed() const { return !failure_.ok(); }

  using FSWritableFile::Append;
  using FSWritableFile::PositionedAppend;
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override;
  IOStatus PositionedAppend(const rocksdb::Slice& data, uint64_t offset, const IOOptions& options,
                            IODebugContext* debug) override;
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override;
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override;
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override;
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override;
  IOStatus RangeSync(uint64_t offset, uint64_t size, const IOOptions& options,
                     IODebugContext* debug) override;
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override;
  IOStatus InvalidateCache(size_t offset, size_t size) override;
  uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return size_; }
  void SetWriteLifeTimeHint(rocksdb::Env::WriteLifeTimeHint hint) override {
    file_->SetWriteLifeTimeHint(hint);
  }

 private:
  void write_aligned_part(const IOOptions& options, IODebugContext* debug);
  bool write_tail(const IOOptions& options, IODebugContext* debug);

  const std::unique_ptr<rocksdb::FSWritableFile> file_;
  const FileCipher cipher_;
  const size_t alignment_;  // 1 without direct I/O
  const std::unique_ptr<char[]> memory_;
  char* const buffer_;   // aligned, within memory_; holds the end of the file
  size_t buffered_ = 0;  // below alignment_ between calls
  bool is_tail_written_ = false;
  uint64_t size_ = 0;
  IOStatus failure_;
};

// The error for any attempt to change what an encrypted file already holds.
rocksdb::IOStatus refuse_overwrite();

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ENCRYPTED_WRITER_H_
