// Standard input, for plugins that read it at several positions.
#ifndef GREY_KERNEL_OFFLINE_INPUT_FILE_H_
#define GREY_KERNEL_OFFLINE_INPUT_FILE_H_

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>

#include "grey/offline_input.h"
#include "host/borrowed.h"

namespace greyd {

class InputFile final : public Borrowed<grey::OfflineInput> {
 public:
  // Before anything is read from the descriptor.
  explicit InputFile(int descriptor) : descriptor_(descriptor) {
    struct stat facts {};
    if (::fstat(descriptor, &facts) == 0 && S_ISREG(facts.st_mode)) {
      start_ = ::lseek(descriptor, 0, SEEK_CUR);
    }
  }

  bool is_seekable() const { return start_ >= 0; }

  grey::Status read_at(uint64_t offset, uint8_t* into, uint64_t size) noexcept override {
    for (uint64_t done = 0; done < size;) {
      const ssize_t got = ::pread(descriptor_, into + done, size - done,
                                  start_ + static_cast<off_t>(offset + done));
      if (got == 0) return grey::make_status(grey::StatusCode::io_error, "the file has shrunk");
      if (got > 0) {
        done += static_cast<uint64_t>(got);
      } else if (errno != EINTR) {
        return grey::make_status(grey::StatusCode::io_error, "cannot read standard input", errno);
      }
    }
    return grey::ok_status();
  }

 private:
  const int descriptor_;
  off_t start_ = -1;
};

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_INPUT_FILE_H_
