#include <algorithm>
#include <new>

#include "testing/testing.h"

namespace grey::kv::testing {
namespace {

class MemoryFile final : public Implements<File> {
 public:
  MemoryFile(std::string* bytes, Status* result) : bytes_(bytes), result_(result) {}
  Status size(uint64_t* size) noexcept override {
    *size = bytes_->size();
    return ok_status();
  }
  Status read(uint64_t offset, uint8_t* into, uint64_t size, uint64_t* got) noexcept override {
    *got = bytes_->copy(reinterpret_cast<char*>(into), size, offset);
    return ok_status();
  }
  Status write(uint64_t offset, ByteView bytes) noexcept override {
    bytes_->resize(std::max<size_t>(bytes_->size(), offset + bytes.size));
    bytes_->replace(offset, bytes.size, text_of(bytes));
    return *result_;
  }
  Status truncate(uint64_t size) noexcept override {
    bytes_->resize(size);
    return ok_status();
  }
  Status sync() noexcept override { return ok_status(); }
  void submit_write(uint64_t, const ByteView*, uint32_t, uint32_t, Completion*) noexcept override {}
  void submit_read(uint64_t, uint8_t*, uint64_t, uint64_t*, Completion*) noexcept override {}

 private:
  std::string* bytes_;
  Status* result_;
};

}  // namespace

Status TestFiles::open(const char* path, uint32_t flags, File** out) noexcept {
  if (!(flags & kFileCreate) && !content.contains(path)) return make_status(StatusCode::not_found);
  *out = new (std::nothrow) MemoryFile(&content[path], &write_result);
  return ok_status();
}
Status TestFiles::remove(const char* path) noexcept {
  content.erase(path);
  return ok_status();
}
Status TestFiles::rename(const char* from, const char* to) noexcept {
  content[to] = content[from];
  content.erase(from);
  return ok_status();
}
Status TestFiles::free_bytes(uint64_t* bytes) noexcept {
  *bytes = 1 << 30;
  return ok_status();
}

}  // namespace grey::kv::testing
