#include "layout/small_file.h"

#include "grey/glue/ref.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMaxRecordBytes = 1 << 20;

Status write_new_file(Files* files, const std::string& path, const std::vector<uint8_t>& bytes,
                      uint32_t open_flags) {
  File* opened = nullptr;
  Status status = files->open(path.c_str(), kFileCreate | open_flags, &opened);
  if (!status.ok()) return status;
  const auto file = Ref<File>::adopt(opened);
  status = file->truncate(0);
  if (status.ok()) status = file->write(0, {bytes.data(), bytes.size()});
  if (status.ok()) status = file->sync();
  return status;
}

}  // namespace

Status load_small_file(Files* files, const char* path, std::vector<uint8_t>* bytes) {
  File* opened = nullptr;
  Status status = files->open(path, kFileReadOnly, &opened);
  if (!status.ok()) return status;
  const auto file = Ref<File>::adopt(opened);
  uint64_t size = 0;
  status = file->size(&size);
  if (!status.ok()) return status;
  if (size > kMaxRecordBytes) return make_status(StatusCode::corruption, "file too large");
  bytes->resize(size);
  uint64_t got = 0;
  status = file->read(0, bytes->data(), size, &got);
  bytes->resize(got);
  return status;
}

Status save_small_file(Files* files, const std::string& path, const std::vector<uint8_t>& bytes,
                       uint32_t open_flags) {
  const std::string beside = path + ".new";
  Status status = files->make_directory(kGenesisFolder);
  if (status.ok()) status = files->sync_directory("");
  if (status.ok()) status = write_new_file(files, beside, bytes, open_flags);
  if (status.ok()) status = files->rename(beside.c_str(), path.c_str());
  if (status.ok()) status = files->sync_directory(kGenesisFolder);
  return status;
}

}  // namespace grey::kv
