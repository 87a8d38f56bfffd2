#include "encryption/live_manifest.h"

#include <algorithm>
#include <utility>

namespace grey::rocks {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr uint64_t kManifestPieceBytes = 256 << 10;

IOStatus copy_manifest_piece(const rocksdb::FSRandomAccessFile& source, const FileCipher& cipher,
                             uint64_t size, EncryptedWriter* copy) {
  std::string piece(size, '\0');
  rocksdb::Slice stored;
  IOStatus status =
      source.Read(kFileHeaderBytes + copy->size(), size, {}, &stored, piece.data(), nullptr);
  if (!status.ok()) return status;
  if (stored.size() != size) return IOStatus::Corruption("the MANIFEST is truncated");
  cipher.apply(copy->size(), stored, piece.data());
  status = copy->Append(piece, {}, nullptr);
  return status.ok() ? copy->Sync({}, nullptr) : status;
}

}  // namespace

class LiveManifest::Handle final : public rocksdb::FSWritableFile {
 public:
  explicit Handle(std::shared_ptr<LiveManifest> manifest) : manifest_(std::move(manifest)) {}
  ~Handle() override {
    const std::lock_guard lock(manifest_->mutex_);
    manifest_->closed_ = true;
  }

  using FSWritableFile::Append;
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    const std::lock_guard lock(manifest_->mutex_);
    return manifest_->writer_->Append(data, options, debug);
  }
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    const std::lock_guard lock(manifest_->mutex_);
    return manifest_->writer_->Truncate(size, options, debug);
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    const std::lock_guard lock(manifest_->mutex_);
    return manifest_->writer_->Flush(options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    const std::lock_guard lock(manifest_->mutex_);
    const IOStatus renamed = manifest_->sync_rename();
    return renamed.ok() ? manifest_->writer_->Sync(options, debug) : renamed;
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    const std::lock_guard lock(manifest_->mutex_);
    manifest_->closed_ = true;
    return manifest_->writer_->Close(options, debug);
  }
  uint64_t GetFileSize(const IOOptions&, IODebugContext*) override {
    const std::lock_guard lock(manifest_->mutex_);
    return manifest_->writer_->size();
  }

 private:
  const std::shared_ptr<LiveManifest> manifest_;
};

LiveManifest::LiveManifest(std::string path, std::unique_ptr<EncryptedWriter> writer)
    : path_(std::move(path)), writer_(std::move(writer)) {}

std::unique_ptr<rocksdb::FSWritableFile> LiveManifest::as_file(
    std::shared_ptr<LiveManifest> manifest) {
  return std::make_unique<Handle>(std::move(manifest));
}

IOStatus LiveManifest::replace(rocksdb::FileSystem* disk, const std::string& copy_path,
                               std::unique_ptr<EncryptedWriter> copy, const Pause& pause) {
  std::unique_ptr<rocksdb::FSRandomAccessFile> source;
  std::unique_ptr<rocksdb::FSDirectory> directory;
  IOStatus status = disk->NewRandomAccessFile(path_, {}, &source, nullptr);
  if (status.ok()) {
    status = disk->NewDirectory(path_.substr(0, path_.rfind('/')), {}, &directory, nullptr);
  }
  std::unique_lock lock(mutex_);
  const FileCipher& cipher = writer_->cipher();
  while (status.ok() && writer_->size() - copy->size() > kManifestPieceBytes) {
    lock.unlock();
    status = copy_manifest_piece(*source, cipher, kManifestPieceBytes, copy.get());
    if (!pause()) return IOStatus::Busy();
    lock.lock();
  }
  if (closed_ || writer_->has_failed()) return IOStatus::Busy();
  if (status.ok()) {
    status = copy_manifest_piece(*source, cipher, writer_->size() - copy->size(), copy.get());
  }
  if (status.ok()) status = disk->RenameFile(copy_path, path_, {}, nullptr);
  if (!status.ok()) return status;
  writer_.swap(copy);
  unsynced_directory_ = std::move(directory);
  return sync_rename();
}

// Until this succeeds, a crash may bring the old file back, so no later write is durable.
IOStatus LiveManifest::sync_rename() {
  if (!unsynced_directory_) return IOStatus::OK();
  IOStatus status = unsynced_directory_->Fsync({}, nullptr);
  if (status.ok()) unsynced_directory_.reset();
  return status;
}

}  // namespace grey::rocks
