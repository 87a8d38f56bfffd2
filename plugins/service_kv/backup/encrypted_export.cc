#include "backup/encrypted_export.h"

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint8_t kEncryptedExportVersion = 1;
constexpr uint64_t kExportFrameHeadBytes = 1 + 4 + 4;
constexpr uint64_t kExportFrameBytes = 1 << 20;  // of plaintext, at most

std::string export_frame_place(uint64_t offset) {
  std::string bytes;
  WireWriter<std::string>(&bytes).number(offset);
  return bytes;
}

Status read_export_bytes(File* file, uint64_t offset, uint64_t size, std::string* out) {
  out->resize(size);
  uint64_t got = 0;
  const Status status = file->read(offset, reinterpret_cast<uint8_t*>(out->data()), size, &got);
  return !status.ok() || got == size ? status : make_status(StatusCode::corruption, "truncated");
}

}  // namespace

ExportCipher::ExportCipher(DataKeys* keys) : cipher_(keys, "grey replica export") {}

std::string ExportCipher::encrypt(std::string_view plaintext, uint64_t offset) {
  std::string frames;
  WireWriter writer(&frames);
  for (uint64_t at = 0; at < plaintext.size(); at += kExportFrameBytes) {
    const std::string place = export_frame_place(offset + frames.size());
    const std::string record =
        cipher_.encrypt(view_of(plaintext.substr(at, kExportFrameBytes)), view_of(place));
    writer.number(kEncryptedExportVersion);
    writer.number(crc32c(view_of(record)));
    writer.text(record);
  }
  return frames;
}

Status ExportCipher::read_frame(File* file, uint64_t* offset, std::string* out) {
  std::string head;
  Status status = read_export_bytes(file, *offset, kExportFrameHeadBytes, &head);
  if (!status.ok()) return status;
  WireReader reader(view_of(head));
  const auto version = reader.number<uint8_t>();
  const auto checksum = reader.number<uint32_t>();
  const auto size = reader.number<uint32_t>();
  if (version != kEncryptedExportVersion || size > kExportFrameBytes + cipher::kOverheadBytes) {
    return make_status(StatusCode::corruption, "no encrypted frame begins at this offset");
  }
  std::string record;
  status = read_export_bytes(file, *offset + head.size(), size, &record);
  if (!status.ok()) return status;
  if (checksum != crc32c(view_of(record))) {
    return make_status(StatusCode::corruption, "checksum mismatch");
  }
  const std::string place = export_frame_place(*offset);
  std::string plaintext;
  status = cipher_.decrypt(view_of(record), view_of(place), &plaintext);
  if (!status.ok()) return status;
  *out += plaintext;
  *offset += head.size() + size;
  return status;
}

}  // namespace grey::kv
