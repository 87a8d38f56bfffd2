#include "chain/scratch.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "failure.h"

namespace greyctl {
namespace {

constexpr size_t kScratchWriteBytes = 256 << 10;

class ScratchFile final : public Scratch {
 public:
  explicit ScratchFile(std::string directory) : directory_(std::move(directory)) {
    std::string path = directory_ + "/.greyctl-XXXXXX";
    descriptor_ = ::mkostemp(path.data(), O_CLOEXEC);
    if (descriptor_ < 0) fail("create");
    ::unlink(path.c_str());
  }
  ScratchFile(const ScratchFile&) = delete;
  ScratchFile& operator=(const ScratchFile&) = delete;
  ~ScratchFile() override { ::close(descriptor_); }

  void append(std::string_view bytes) override {
    size_ += bytes.size();
    if (pending_.size() + bytes.size() > kScratchWriteBytes) flush();
    if (bytes.size() > kScratchWriteBytes) return write_all(bytes);
    pending_.append(bytes);
  }

  void read(uint64_t offset, size_t size, char* out) override {
    flush();
    for (size_t done = 0; done < size;) {
      const ssize_t got =
          ::pread(descriptor_, out + done, size - done, static_cast<off_t>(offset + done));
      if (got < 0 && errno == EINTR) continue;
      if (got == 0) errno = EIO;
      if (got <= 0) fail("read");
      done += static_cast<size_t>(got);
    }
  }

  uint64_t size() const override { return size_; }

 private:
  void flush() {
    write_all(pending_);
    pending_.clear();
  }

  void write_all(std::string_view bytes) const {
    while (!bytes.empty()) {
      const ssize_t written = ::write(descriptor_, bytes.data(), bytes.size());
      if (written < 0 && errno != EINTR) fail("write");
      if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
    }
  }

  [[noreturn]] void fail(const char* action) const {
    const std::string reason = std::generic_category().message(errno);
    throw Failure(kFailed, std::string("cannot ") + action + " a temporary file in " + directory_ +
                               ": " + reason);
  }

  const std::string directory_;
  int descriptor_ = -1;
  uint64_t size_ = 0;
  std::string pending_;
};

}  // namespace

ScratchFactory scratch_files(std::string directory) {
  return [directory = std::move(directory)] { return std::make_shared<ScratchFile>(directory); };
}

}  // namespace greyctl
