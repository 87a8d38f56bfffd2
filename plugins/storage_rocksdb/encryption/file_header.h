// The first block of an encrypted file; specified in docs/formats/rocksdb-keys.md.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_HEADER_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_HEADER_H_

#include <rocksdb/file_system.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace grey::rocks {

inline constexpr uint32_t kEncryptedFileVersion = 1;
inline constexpr size_t kFileHeaderBytes = 4096;  // keeps the contents aligned to pages

struct FileHeader {
  enum class Kind : uint8_t {
    plaintext,
    encrypted,
    torn,  // the file ends within the header, so it has no contents
    corrupt,
    newer_version,
  };

  Kind kind = Kind::plaintext;
  uint64_t key_id = 0;  // 0 unless `encrypted`
  std::array<uint8_t, 32> salt{};
};

std::string encode_file_header(const FileHeader& header);
// `block` is a file's first kFileHeaderBytes, or all of a shorter file.
FileHeader decode_file_header(std::string_view block);

// Both fail only if the file cannot be read. Blocking.
rocksdb::IOStatus read_file_header(const rocksdb::FSRandomAccessFile& file, FileHeader* header);
rocksdb::IOStatus read_file_header(rocksdb::FileSystem* disk, const std::string& path,
                                   FileHeader* header);

// Whether this is one of RocksDB's files that never hold keys or values.
bool is_bookkeeping_file(std::string_view path);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_HEADER_H_
