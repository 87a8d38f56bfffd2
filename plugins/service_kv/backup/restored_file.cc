#include "backup/restored_file.h"

#include "grey/glue/ref.h"
#include "layout/checksummed.h"
#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr char kFolder[] = "service_kv";
constexpr char kPath[] = "service_kv/restored";
constexpr uint8_t kRestoredVersion = 2;
constexpr uint64_t kMostBytes = 1 << 20;

constexpr auto kRestoredFileFields = [](auto& codec, Is<RestoredFile> auto& file) {
  uint8_t version = file.revisions ? kRestoredVersion : 1;
  codec(version, file.number);
  if (version == kRestoredVersion) {
    auto& revisions = codec.present(file.revisions);
    codec(revisions.highest, revisions.taken_ms, revisions.minimum);
  }
  kSettingsFields(codec, file.settings);
  kRestoredFromFields(codec, file.settings.restored);
};

}  // namespace

Status decode_restored_file(ByteView bytes, RestoredFile* out) {
  if (bytes.size < 5) return make_status(StatusCode::corruption, "truncated");
  const uint8_t version = bytes.data[0];
  if (version == 0 || version > kRestoredVersion) {
    return make_status(StatusCode::incompatible, "written by a newer version");
  }
  const std::optional<ByteView> body = without_checksum(bytes);
  const bool whole = body && decode_fields(*body, kRestoredFileFields, out);
  return whole ? ok_status() : make_status(StatusCode::corruption, "damaged");
}

std::vector<uint8_t> encode_restored_file(const RestoredFile& restored) {
  return with_checksum(encode_fields<std::vector<uint8_t>>(kRestoredFileFields, restored));
}

Status load_restored_file(Files* files, RestoredFile* out) {
  File* opened = nullptr;
  Status status = files->open(kPath, kFileReadOnly, &opened);
  if (!status.ok()) return status;
  const auto file = Ref<File>::adopt(opened);
  std::vector<uint8_t> bytes(kMostBytes);
  uint64_t size = 0;
  status = file->read(0, bytes.data(), bytes.size(), &size);
  return status.ok() ? decode_restored_file({bytes.data(), size}, out) : status;
}

Status save_restored_file(Files* files, const RestoredFile& restored) {
  const std::vector<uint8_t> bytes = encode_restored_file(restored);
  Status status = files->make_directory(kFolder);
  File* opened = nullptr;
  if (status.ok()) status = files->open(kPath, kFileCreate, &opened);
  if (!status.ok()) return status;
  const auto file = Ref<File>::adopt(opened);
  status = file->truncate(0);
  if (status.ok()) status = file->write(0, {bytes.data(), bytes.size()});
  if (status.ok()) status = file->sync();
  if (status.ok()) status = files->sync_directory(kFolder);
  if (status.ok()) status = files->sync_directory("");
  return status;
}

Status remove_restored_file(Files* files) {
  return files->remove(kPath);
}

}  // namespace grey::kv
