#include "rocks_footer.h"

#include <rocksdb/table.h>

#include <array>
#include <string>
#include <string_view>

#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"
#include "rocks_varint.h"

namespace grey::rocks {
namespace {

// Checksum type (1), two block handles padded to 40 bytes, format version (4), magic number (8).
constexpr size_t kFooterBytes = 53;
constexpr size_t kFooterHandleBytes = 40;
constexpr uint64_t kTableMagic = 0x88e241b785f4cff7;

bool is_valid_footer(std::string_view footer, uint64_t file_bytes) {
  if (footer.size() != kFooterBytes) return false;
  std::string_view handles = footer.substr(1, kFooterHandleBytes);
  for (int block = 0; block < 2; ++block) {
    const uint64_t offset = take_varint(&handles);
    const uint64_t size = take_varint(&handles);
    if (offset > file_bytes || size > file_bytes - offset) return false;
  }
  const auto checksum = static_cast<uint8_t>(footer.front());
  WireReader end(view_of(footer.substr(1 + kFooterHandleBytes)));
  return checksum != rocksdb::kNoChecksum && checksum <= rocksdb::kXXH3 &&
         end.number<uint32_t>() == kTableFormatVersion && end.number<uint64_t>() == kTableMagic;
}

class FooterCheck final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "grey.footer_check"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    if (!status.ok() || !path.ends_with(".sst") || options.use_direct_reads) return status;
    uint64_t bytes = 0;
    status = target()->GetFileSize(path, options.io_options, &bytes, debug);
    std::array<char, kFooterBytes> buffer{};
    rocksdb::Slice footer;
    if (status.ok() && bytes >= kFooterBytes) {
      status = (*file)->Read(bytes - kFooterBytes, kFooterBytes, options.io_options, &footer,
                             buffer.data(), debug);
    }
    if (!status.ok() || is_valid_footer({footer.data(), footer.size()}, bytes)) return status;
    return rocksdb::IOStatus::Corruption("invalid footer in " + path);
  }
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> with_footer_check(
    const std::shared_ptr<rocksdb::FileSystem>& target) {
  return std::make_shared<FooterCheck>(target);
}

}  // namespace grey::rocks
