#include "encryption/encrypted_writer.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace grey::rocks {
namespace {

using rocksdb::IOStatus;

constexpr size_t kEncryptedPieceBytes = 256 << 10;

size_t write_alignment(const rocksdb::FSWritableFile& file) {
  return file.use_direct_io() ? std::max(kFileHeaderBytes, file.GetRequiredBufferAlignment()) : 1;
}

}  // namespace

IOStatus refuse_overwrite() {
  return IOStatus::NotSupported("an encrypted file can be written only once, in order");
}

EncryptedWriter::EncryptedWriter(std::unique_ptr<rocksdb::FSWritableFile> file,
                                 const FileCipher& cipher)
    : file_(std::move(file)),
      cipher_(cipher),
      alignment_(write_alignment(*file_)),
      memory_(std::make_unique_for_overwrite<char[]>(kEncryptedPieceBytes + 2 * alignment_)),
      buffer_(memory_.get() + alignment_ -
              reinterpret_cast<uintptr_t>(memory_.get()) % alignment_) {}

IOStatus EncryptedWriter::write_header(const FileHeader& header) {
  buffered_ = encode_file_header(header).copy(buffer_, kFileHeaderBytes);
  write_aligned_part({}, nullptr);
  write_tail({}, nullptr);
  return failure_;
}

IOStatus EncryptedWriter::Append(const rocksdb::Slice& data, const IOOptions& options,
                                 IODebugContext* debug) {
  for (size_t done = 0; done < data.size() && failure_.ok(); done += kEncryptedPieceBytes) {
    const size_t piece = std::min(kEncryptedPieceBytes, data.size() - done);
    cipher_.apply(size_, {data.data() + done, piece}, buffer_ + buffered_);
    size_ += piece;
    buffered_ += piece;
    is_tail_written_ = false;
    write_aligned_part(options, debug);
  }
  return failure_;
}

void EncryptedWriter::write_aligned_part(const IOOptions& options, IODebugContext* debug) {
  const rocksdb::Slice part(buffer_, buffered_ - buffered_ % alignment_);
  if (part.empty()) return;
  const uint64_t offset = kFileHeaderBytes + size_ - buffered_;
  failure_ = file_->use_direct_io() ? file_->PositionedAppend(part, offset, options, debug)
                                    : file_->Append(part, options, debug);
  buffered_ -= part.size();
  std::memmove(buffer_, buffer_ + part.size(), buffered_);
}

// The tail stays in the buffer, so that a later write of its page repeats the same ciphertext. Its
// padding stays until Close(), because RocksDB's files allow no write after Truncate().
bool EncryptedWriter::write_tail(const IOOptions& options, IODebugContext* debug) {
  if (failure_.ok() && buffered_ != 0 && !std::exchange(is_tail_written_, true)) {
    const uint64_t end = kFileHeaderBytes + size_;
    std::memset(buffer_ + buffered_, 0, alignment_ - buffered_);
    failure_ = file_->PositionedAppend({buffer_, alignment_}, end - buffered_, options, debug);
  }
  return failure_.ok();
}

IOStatus EncryptedWriter::PositionedAppend(const rocksdb::Slice& data, uint64_t offset,
                                           const IOOptions& options, IODebugContext* debug) {
  return offset == size_ ? Append(data, options, debug) : refuse_overwrite();
}

IOStatus EncryptedWriter::Truncate(uint64_t size, const IOOptions&, IODebugContext*) {
  return size == size_ ? failure_ : refuse_overwrite();
}

IOStatus EncryptedWriter::Flush(const IOOptions& options, IODebugContext* debug) {
  return failure_.ok() ? file_->Flush(options, debug) : failure_;
}

IOStatus EncryptedWriter::Sync(const IOOptions& options, IODebugContext* debug) {
  if (write_tail(options, debug)) failure_ = file_->Sync(options, debug);
  return failure_;
}

IOStatus EncryptedWriter::Fsync(const IOOptions& options, IODebugContext* debug) {
  if (write_tail(options, debug)) failure_ = file_->Fsync(options, debug);
  return failure_;
}

IOStatus EncryptedWriter::RangeSync(uint64_t offset, uint64_t size, const IOOptions& options,
                                    IODebugContext* debug) {
  if (file_->use_direct_io()) return failure_;
  return file_->RangeSync(kFileHeaderBytes + offset, size, options, debug);
}

IOStatus EncryptedWriter::Close(const IOOptions& options, IODebugContext* debug) {
  if (write_tail(options, debug) && std::exchange(buffered_, 0) != 0) {
    failure_ = file_->Truncate(kFileHeaderBytes + size_, options, debug);
    if (failure_.ok()) failure_ = file_->Fsync(options, debug);  // an earlier sync had the padding
  }
  const IOStatus closed = file_->Close(options, debug);
  return failure_.ok() ? closed : failure_;
}

IOStatus EncryptedWriter::InvalidateCache(size_t offset, size_t size) {
  return file_->InvalidateCache(kFileHeaderBytes + offset, size);
}

}  // namespace grey::rocks
