#include "encryption/file_header.h"

#include <xxhash.h>

#include <algorithm>
#include <memory>

#include "grey/glue/wire.h"

namespace grey::rocks {
namespace {

constexpr std::string_view kEncryptedMagic = "GREY-ROCKS-CRYPT";
constexpr size_t kHeaderCopyDistance = kFileHeaderBytes / 2;
constexpr size_t kHeaderCheckedBytes = 60;

// Only the start of the file decides, because a user's value can imitate the second copy. Before
// any user data, a plaintext table or MANIFEST has at least two bytes that are not printable ASCII.
bool starts_with_magic(std::string_view block) {
  if (block.size() < kEncryptedMagic.size()) {
    return !block.empty() && kEncryptedMagic.starts_with(block);
  }
  int differences = 0;
  for (size_t i = 0; i < kEncryptedMagic.size(); ++i) {
    if (block[i] != kEncryptedMagic[i]) ++differences;
  }
  return differences <= 1;
}

FileHeader decode_header_copy(std::string_view copy) {
  WireReader reader(view_of(copy.substr(kEncryptedMagic.size())));
  const auto version = reader.number<uint32_t>();
  FileHeader header{.kind = FileHeader::Kind::encrypted, .key_id = reader.number<uint64_t>()};
  for (uint8_t& byte : header.salt) byte = reader.number<uint8_t>();
  if (reader.number<uint64_t>() != XXH3_64bits(copy.data(), kHeaderCheckedBytes)) {
    return {.kind = FileHeader::Kind::corrupt};
  }
  if (version != kEncryptedFileVersion) return {.kind = FileHeader::Kind::newer_version};
  return header;
}

}  // namespace

std::string encode_file_header(const FileHeader& header) {
  std::string copy(kEncryptedMagic);
  WireWriter writer(&copy);
  writer.number(kEncryptedFileVersion);
  writer.number(header.key_id);
  writer.raw({header.salt.data(), header.salt.size()});
  writer.number<uint64_t>(XXH3_64bits(copy.data(), kHeaderCheckedBytes));
  copy.resize(kHeaderCopyDistance);
  return copy + copy;
}

FileHeader decode_file_header(std::string_view block) {
  // No intact plaintext file starts with so many zeros, so a value cannot cause this.
  if (block.size() >= kFileHeaderBytes && block.find_first_not_of('\0') == kHeaderCopyDistance &&
      starts_with_magic(block.substr(kHeaderCopyDistance))) {
    return decode_header_copy(block.substr(kHeaderCopyDistance));
  }
  if (!starts_with_magic(block)) return {};
  if (block.size() < kFileHeaderBytes) return {.kind = FileHeader::Kind::torn};
  const FileHeader first = decode_header_copy(block);
  if (first.kind != FileHeader::Kind::corrupt) return first;
  return decode_header_copy(block.substr(kHeaderCopyDistance));
}

rocksdb::IOStatus read_file_header(const rocksdb::FSRandomAccessFile& file, FileHeader* header) {
  std::array<char, kFileHeaderBytes> buffer{};
  rocksdb::Slice block;
  rocksdb::IOStatus status = file.Read(0, buffer.size(), {}, &block, buffer.data(), nullptr);
  if (status.ok()) *header = decode_file_header({block.data(), block.size()});
  return status;
}

rocksdb::IOStatus read_file_header(rocksdb::FileSystem* disk, const std::string& path,
                                   FileHeader* header) {
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  rocksdb::IOStatus status = disk->NewRandomAccessFile(path, {}, &file, nullptr);
  if (!status.ok()) return status;
  file->Hint(rocksdb::FSRandomAccessFile::kRandom);
  return read_file_header(*file, header);
}

// A .dbtmp file becomes CURRENT, IDENTITY or an OPTIONS file.
bool is_bookkeeping_file(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return name == "CURRENT" || name == "IDENTITY" || name == "LOCK" ||
         name.starts_with("OPTIONS-") || name.ends_with(".dbtmp");
}

}  // namespace grey::rocks
