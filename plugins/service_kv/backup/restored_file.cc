#include "backup/restored_file.h"

#include "grey/glue/crc32c.h"
#include "grey/glue/ref.h"
#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr char kFolder[] = "service_kv";
constexpr char kPath[] = "service_kv/restored";
constexpr uint8_t kRestoredVersion = 2;
constexpr uint64_t kMostBytes = 1 << 20;

}  // namespace

Status decode_restored_file(ByteView bytes, RestoredFile* out) {
  if (bytes.size < 5) return make_status(StatusCode::corruption, "truncated");
  const ByteView body{bytes.data, bytes.size - 4};
  WireReader reader(body);
  const auto version = reader.number<uint8_t>();
  if (version == 0 || version > kRestoredVersion) {
    return make_status(StatusCode::incompatible, "written by a newer version");
  }
  out->number = reader.number<uint32_t>();
  if (version == kRestoredVersion) {
    out->revisions = RestoredRevisions{reader.number<uint64_t>(), reader.number<uint64_t>(),
                                       reader.number<uint64_t>()};
  }
  const bool whole = WireReader({body.data + body.size, 4}).number<uint32_t>() == crc32c(body) &&
                     decode_settings(&reader, &out->settings) &&
                     decode_restored(&reader, &out->settings.restored) && reader.done();
  return whole ? ok_status() : make_status(StatusCode::corruption, "damaged");
}

std::vector<uint8_t> encode_restored_file(const RestoredFile& restored) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number<uint8_t>(restored.revisions ? kRestoredVersion : 1);
  writer.number(restored.number);
  if (restored.revisions) {
    writer.number(restored.revisions->highest);
    writer.number(restored.revisions->taken_ms);
    writer.number(restored.revisions->minimum);
  }
  encode_settings(restored.settings, &writer);
  encode_restored(restored.settings.restored, &writer);
  writer.number(crc32c({bytes.data(), bytes.size()}));
  return bytes;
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
