#include "encryption/encrypted_file_system.h"

#include <algorithm>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"
#include "rocks_page_cache.h"

namespace grey::rocks {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr char kUndecryptable[] = "unknown data key or encryption format";

// The write-ahead log is disabled, so its files are empty.
bool stays_plaintext(std::string_view path) {
  return is_bookkeeping_file(path) || path.ends_with(".log");
}

// Decryption needs a buffer to write to, and reads of the header are not aligned.
FileOptions with_buffered_reads(FileOptions options) {
  options.use_mmap_reads = false;
  options.use_direct_reads = false;
  return options;
}

// Not derived from RocksDB's wrapper, which would forward MultiRead, ReadAsync and any future kind
// of read undecrypted. The base class implements them with Read.
class DecryptingReader final : public rocksdb::FSRandomAccessFile {
 public:
  DecryptingReader(std::unique_ptr<FSRandomAccessFile> file, const FileCipher& cipher)
      : file_(std::move(file)), cipher_(cipher) {}

  IOStatus Read(uint64_t offset, size_t size, const IOOptions& options, rocksdb::Slice* result,
                char* scratch, IODebugContext* debug) const override {
    rocksdb::Slice stored;
    IOStatus status =
        file_->Read(kFileHeaderBytes + offset, size, options, &stored, scratch, debug);
    if (status.ok()) cipher_.apply(offset, stored, scratch);
    *result = {scratch, status.ok() ? stored.size() : 0};
    return status;
  }
  IOStatus Prefetch(uint64_t offset, size_t size, const IOOptions& options,
                    IODebugContext* debug) override {
    return file_->Prefetch(kFileHeaderBytes + offset, size, options, debug);
  }
  IOStatus InvalidateCache(size_t offset, size_t size) override {
    return file_->InvalidateCache(kFileHeaderBytes + offset, size);
  }
  void Hint(AccessPattern pattern) override { file_->Hint(pattern); }

 private:
  const std::unique_ptr<FSRandomAccessFile> file_;
  const FileCipher cipher_;
};

// RocksDB reads a MANIFEST in such blocks, and each starts with a record header.
constexpr size_t kManifestBlockBytes = 32 << 10;

// A power loss can leave zeros in place of an unsynced append. RocksDB skips zeros, but would take
// their decryption for corruption. The stored bytes are zero from `zeros_at` on. Only whole records
// are cleared, because valid ciphertext may also end in a zero.
void clear_unwritten_records(char* block, size_t size, size_t zeros_at) {
  constexpr size_t kRecordHeaderBytes = 7;  // checksum (4), length (2), type (1)
  for (size_t at = 0; at + kRecordHeaderBytes <= size;) {
    if (at >= zeros_at) return std::fill(block + at, block + size, '\0');
    const std::string_view length(block + at + sizeof(uint32_t), sizeof(uint16_t));
    at += kRecordHeaderBytes + WireReader(view_of(length)).number<uint16_t>();
  }
}

class DecryptingStream final : public rocksdb::FSSequentialFile {
 public:
  // `file` is positioned after its header.
  DecryptingStream(std::unique_ptr<FSSequentialFile> file, const FileCipher& cipher, bool manifest)
      : file_(std::move(file)), cipher_(cipher), is_manifest_(manifest) {}

  IOStatus Read(size_t size, const IOOptions& options, rocksdb::Slice* result, char* scratch,
                IODebugContext* debug) override {
    rocksdb::Slice stored;
    IOStatus status = file_->Read(size, options, &stored, scratch, debug);
    const size_t zeros_at =
        std::string_view(stored.data(), stored.size()).find_last_not_of('\0') + 1;
    cipher_.apply(offset_, stored, scratch);
    if (is_manifest_ && size == kManifestBlockBytes && offset_ % kManifestBlockBytes == 0) {
      clear_unwritten_records(scratch, stored.size(), zeros_at);
    }
    offset_ += stored.size();
    *result = {scratch, stored.size()};
    return status;
  }
  IOStatus Skip(uint64_t size) override {
    IOStatus status = file_->Skip(size);
    if (status.ok()) offset_ += size;
    return status;
  }

 private:
  const std::unique_ptr<FSSequentialFile> file_;
  const FileCipher cipher_;
  const bool is_manifest_;
  uint64_t offset_ = 0;
};

}  // namespace

// Appending in place could reuse the keystream, because a crash or a restored disk image may have
// shortened the file. So the first append replaces it with a copy under a new salt.
class EncryptedFileSystem::ReopenedFile final : public rocksdb::FSWritableFile {
 public:
  ReopenedFile(EncryptedFileSystem* files, std::string path, std::unique_ptr<FSWritableFile> file,
               uint64_t size)
      : files_(files), path_(std::move(path)), file_(std::move(file)), size_(size) {}

  using FSWritableFile::Append;
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    if (data.empty()) return IOStatus::OK();
    IOStatus status = is_copy_ ? file_->Append(data, options, debug) : replace_with_copy(data);
    if (status.ok()) size_ += data.size();
    return status;
  }
  IOStatus Truncate(uint64_t size, const IOOptions&, IODebugContext*) override {
    return size == size_ ? IOStatus::OK() : refuse_overwrite();
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    return file_->Flush(options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return Fsync(options, debug);
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = file_->Fsync(options, debug);
    if (!status.ok() || !is_copy_) return status;
    std::unique_ptr<rocksdb::FSDirectory> directory;
    status = files_->NewDirectory(path_.substr(0, path_.rfind('/')), options, &directory, debug);
    return status.ok() ? directory->Fsync(options, debug) : status;
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    return file_->Close(options, debug);
  }
  uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return size_; }

 private:
  IOStatus replace_with_copy(const rocksdb::Slice& appended) {
    constexpr size_t kCopyBytes = 256 << 10;
    const std::string copy_path = path_ + ".reopened.trash";  // RocksDB deletes a leftover
    std::unique_ptr<rocksdb::FSRandomAccessFile> source;
    std::unique_ptr<EncryptedWriter> copy;
    IOStatus status = files_->NewRandomAccessFile(path_, {}, &source, nullptr);
    if (status.ok()) status = files_->create(copy_path, {}, &copy);
    std::string buffer(kCopyBytes, '\0');
    while (status.ok() && copy->size() < size_) {
      rocksdb::Slice piece;
      status = source->Read(copy->size(), buffer.size(), {}, &piece, buffer.data(), nullptr);
      if (status.ok() && piece.empty()) status = IOStatus::Corruption(path_ + " is truncated");
      if (status.ok()) status = copy->Append(piece, {}, nullptr);
    }
    if (status.ok()) status = copy->Append(appended, {}, nullptr);
    if (status.ok()) status = copy->Fsync({}, nullptr);
    if (status.ok()) status = files_->RenameFile(copy_path, path_, {}, nullptr);
    if (!status.ok()) {
      files_->DeleteFile(copy_path, {}, nullptr).PermitUncheckedError();
      return status;
    }
    file_ = std::move(copy);
    is_copy_ = true;
    return status;
  }

  EncryptedFileSystem* const files_;
  const std::string path_;
  std::unique_ptr<FSWritableFile> file_;
  uint64_t size_;
  bool is_copy_ = false;
};

// By its text, because RocksDB wraps some errors in a Corruption.
bool lacks_key(const rocksdb::Status& status) {
  return !status.ok() && status.ToString().find(kUndecryptable) != std::string::npos;
}

bool is_manifest(std::string_view path) {
  return path.substr(path.rfind('/') + 1).starts_with("MANIFEST-");
}

EncryptedFileSystem::EncryptedFileSystem(const std::shared_ptr<rocksdb::FileSystem>& disk,
                                         DataKeys* keys)
    : FileSystemWrapper(with_page_cache(disk)), disk_(disk), keys_(keys) {}

IOStatus EncryptedFileSystem::load_key(const std::string& path, const FileHeader& header,
                                       FileCipher* cipher) const {
  if (header.kind == FileHeader::Kind::torn || header.kind == FileHeader::Kind::corrupt) {
    return IOStatus::Corruption("invalid encryption header in " + path);
  }
  if (header.kind == FileHeader::Kind::encrypted && cipher->derive_key(keys_, header).ok()) {
    return IOStatus::OK();
  }
  return IOStatus::NotSupported(kUndecryptable, path);
}

IOStatus EncryptedFileSystem::NewSequentialFile(const std::string& path, const FileOptions& options,
                                                std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                                IODebugContext* debug) {
  std::unique_ptr<rocksdb::FSSequentialFile> stored;
  IOStatus status = target()->NewSequentialFile(path, with_buffered_reads(options), &stored, debug);
  std::array<char, kFileHeaderBytes> buffer{};
  rocksdb::Slice block;
  if (status.ok()) status = stored->Read(buffer.size(), {}, &block, buffer.data(), debug);
  if (!status.ok()) return status;
  const FileHeader header = decode_file_header({block.data(), block.size()});
  if (header.kind == FileHeader::Kind::plaintext) {
    return target()->NewSequentialFile(path, options, file, debug);
  }
  FileCipher cipher(contexts_);
  status = load_key(path, header, &cipher);
  if (!status.ok()) return status;
  *file = std::make_unique<DecryptingStream>(std::move(stored), cipher, is_manifest(path));
  return status;
}

IOStatus EncryptedFileSystem::NewRandomAccessFile(
    const std::string& path, const FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* debug) {
  // This comes first because it fails at once during NonBlockingReads.
  IOStatus status = target()->NewRandomAccessFile(path, with_buffered_reads(options), file, debug);
  FileHeader header;
  if (status.ok()) status = read_file_header(**file, &header);
  if (status.ok() && header.kind == FileHeader::Kind::plaintext) return status;
  FileCipher cipher(contexts_);
  if (status.ok()) status = load_key(path, header, &cipher);
  *file = status.ok() ? std::make_unique<DecryptingReader>(std::move(*file), cipher) : nullptr;
  return status;
}

// Starts again after a concurrent rotation, whose rewrite may not have seen this file.
IOStatus EncryptedFileSystem::create(const std::string& path, const FileOptions& options,
                                     std::unique_ptr<EncryptedWriter>* writer) {
  while (true) {
    std::unique_lock lock(new_files_mutex_);
    const auto key = keys_of_new_files_.insert(keys_->active_key());
    lock.unlock();
    IOStatus status = create_under(*key, path, options, writer);
    lock.lock();
    keys_of_new_files_.erase(key);
    if (!status.ok() || *writer) return status;
  }
}

// Leaves `writer` null, and no file, unless the key is still active afterwards.
IOStatus EncryptedFileSystem::create_under(uint64_t key_id, const std::string& path,
                                           const FileOptions& options,
                                           std::unique_ptr<EncryptedWriter>* writer) {
  writer->reset();
  FileHeader header{.kind = FileHeader::Kind::encrypted, .key_id = key_id};
  keys_->fill_random(header.salt.data(), header.salt.size());
  FileCipher cipher(contexts_);
  std::unique_ptr<rocksdb::FSWritableFile> stored;
  IOStatus status = load_key(path, header, &cipher);
  if (status.ok()) status = target()->NewWritableFile(path, options, &stored, nullptr);
  if (!status.ok()) return status;
  auto created = std::make_unique<EncryptedWriter>(std::move(stored), cipher);
  status = created->write_header(header);
  if (status.ok() && key_id == keys_->active_key()) {
    *writer = std::move(created);
  } else {
    target()->DeleteFile(path, {}, nullptr).PermitUncheckedError();
  }
  return status;
}

std::vector<uint64_t> EncryptedFileSystem::keys_of_new_files() {
  const std::lock_guard lock(new_files_mutex_);
  return {keys_of_new_files_.begin(), keys_of_new_files_.end()};
}

IOStatus EncryptedFileSystem::NewWritableFile(const std::string& path, const FileOptions& options,
                                              std::unique_ptr<rocksdb::FSWritableFile>* file,
                                              IODebugContext* debug) {
  if (stays_plaintext(path)) return target()->NewWritableFile(path, options, file, debug);
  std::unique_ptr<EncryptedWriter> writer;
  IOStatus status = create(path, options, &writer);
  if (!status.ok() || !is_manifest(path)) {
    *file = std::move(writer);
    return status;
  }
  const auto manifest = std::make_shared<LiveManifest>(path, std::move(writer));
  *file = LiveManifest::as_file(manifest);
  const std::lock_guard lock(manifest_mutex_);
  manifest_ = manifest;
  return status;
}

IOStatus EncryptedFileSystem::ReopenWritableFile(const std::string& path,
                                                 const FileOptions& options,
                                                 std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                 IODebugContext* debug) {
  if (stays_plaintext(path)) return target()->ReopenWritableFile(path, options, file, debug);
  uint64_t size = 0;
  IOStatus status = GetFileSize(path, options.io_options, &size, debug);
  if (status.IsPathNotFound()) return NewWritableFile(path, options, file, debug);
  file->reset();
  if (status.ok()) status = target()->ReopenWritableFile(path, options, file, debug);
  if (status.ok()) *file = std::make_unique<ReopenedFile>(this, path, std::move(*file), size);
  return status;
}

// An invalid header is no error here: RocksDB also asks about the leftovers of a crash.
IOStatus EncryptedFileSystem::GetFileSize(const std::string& path, const IOOptions& options,
                                          uint64_t* size, IODebugContext* debug) {
  IOStatus status = target()->GetFileSize(path, options, size, debug);
  if (!status.ok() || stays_plaintext(path)) return status;
  FileHeader header;
  status = read_file_header(disk_.get(), path, &header);
  bool is_directory = false;
  if (!status.ok() && IsDirectory(path, options, &is_directory, debug).ok() && is_directory) {
    return IOStatus::OK();
  }
  if (header.kind != FileHeader::Kind::plaintext) {
    *size -= std::min<uint64_t>(*size, kFileHeaderBytes);
  }
  return status;
}

IOStatus EncryptedFileSystem::GetChildrenFileAttributes(const std::string& directory,
                                                        const IOOptions& options,
                                                        std::vector<rocksdb::FileAttributes>* files,
                                                        IODebugContext* debug) {
  // NOLINTNEXTLINE(bugprone-parent-virtual-call): the wrapper would bypass GetFileSize()
  return FileSystem::GetChildrenFileAttributes(directory, options, files, debug);
}

IOStatus EncryptedFileSystem::rewrite_manifest(const std::string& path,
                                               const std::string& copy_path,
                                               const LiveManifest::Pause& pause) {
  std::unique_lock lock(manifest_mutex_);
  const std::shared_ptr<LiveManifest> manifest = manifest_.lock();
  lock.unlock();
  if (!manifest || manifest->path() != path) return IOStatus::Busy();
  std::unique_ptr<EncryptedWriter> copy;
  IOStatus status = create(copy_path, OptimizeForManifestWrite({}), &copy);
  if (status.ok()) status = manifest->replace(disk_.get(), copy_path, std::move(copy), pause);
  if (!status.ok()) disk_->DeleteFile(copy_path, {}, nullptr).PermitUncheckedError();
  return status;
}

}  // namespace grey::rocks
