#include "access/audit_file.h"

#include <algorithm>

#include "access/secrets.h"
#include "grey/glue/bytes.h"
#include "grey/glue/ref.h"
#include "layout/small_file.h"

namespace grey::kv {
namespace {

Status open_sized(Files* files, const std::string& path, uint32_t flags, Ref<File>* file,
                  uint64_t* size) {
  File* opened = nullptr;
  const Status status = files->open(path.c_str(), flags, &opened);
  if (!status.ok()) return status;
  *file = Ref<File>::adopt(opened);
  return opened->size(size);
}

Status read_tail(Files* files, const std::string& path, std::string* text) {
  Ref<File> file;
  uint64_t size = 0;
  Status status = open_sized(files, path, kFileReadOnly, &file, &size);
  if (!status.ok()) return status;
  text->resize(std::min(size, 2 * AuditFile::kRotateBytes));
  uint64_t got = 0;
  status =
      file->read(size - text->size(), reinterpret_cast<uint8_t*>(text->data()), text->size(), &got);
  text->resize(got);
  return status;
}

bool ends_with_newline(File* file, uint64_t size) {
  uint8_t last = 0;
  uint64_t got = 0;
  return file->read(size - 1, &last, 1, &got).ok() && last == '\n';
}

}  // namespace

Status AuditFile::append(const std::vector<std::string>& events) {
  std::vector<std::string> last;
  Status status = last_hash_ ? ok_status() : read_last(1, &last);
  if (status.ok() && !last_hash_) status = files_->make_directory(kGenesisFolder);
  Ref<File> file;
  uint64_t size = 0;
  if (status.ok()) status = open_sized(files_, path_, kFileCreate, &file, &size);
  if (status.ok() && size >= kRotateBytes) {
    status = files_->rename(path_.c_str(), (path_ + ".1").c_str());
    if (status.ok()) status = open_sized(files_, path_, kFileCreate, &file, &size);
  }
  if (!status.ok()) return status;
  std::string bytes;
  if (!last_hash_ && size != 0 && !ends_with_newline(file.get(), size)) bytes.push_back('\n');
  std::string hash = last_hash_.value_or(last.empty() ? "" : to_hex(sha256(last.front())));
  for (const std::string& event : events) {
    const std::string line = event.substr(0, event.size() - 1) + R"(,"prev":")" + hash + "\"}";
    hash = to_hex(sha256(line));
    bytes.append(line).push_back('\n');
  }
  last_hash_.reset();
  status = file->write(size, view_of(bytes));
  if (status.ok()) status = file->sync();
  if (status.ok() && size == 0) status = files_->sync_directory(kGenesisFolder);
  if (status.ok()) last_hash_ = std::move(hash);
  return status;
}

Status AuditFile::read_last(size_t count, std::vector<std::string>* out) const {
  std::vector<std::string> newest_first;
  for (const std::string& path : {path_, path_ + ".1"}) {
    if (newest_first.size() == count) break;
    std::string text;
    const Status status = read_tail(files_, path, &text);
    if (!status.ok() && status.code != StatusCode::not_found) return status;
    while (!text.empty() && newest_first.size() < count) {
      if (text.back() == '\n') text.pop_back();
      const size_t start = text.rfind('\n') + 1;  // 0 for the first line
      if (start < text.size()) newest_first.push_back(text.substr(start));
      text.resize(start);
    }
  }
  out->insert(out->end(), newest_first.rbegin(), newest_first.rend());
  return ok_status();
}

}  // namespace grey::kv
