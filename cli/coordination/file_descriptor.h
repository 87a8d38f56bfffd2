// Ownership of a file descriptor.
#ifndef GREY_CLI_COORDINATION_FILE_DESCRIPTOR_H_
#define GREY_CLI_COORDINATION_FILE_DESCRIPTOR_H_

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "failure.h"

namespace greyctl {

// "cannot ACTION: " and the text of errno.
inline Failure system_failure(const std::string& action) {
  const char* const reason = std::strerror(errno);
  return Failure(kFailed, "cannot " + action + ": " + reason);
}

class FileDescriptor {
 public:
  // Takes the result of a system call, and throws system_failure(action) if it is an error.
  FileDescriptor(int fd, const char* action) : fd_(fd) {
    if (fd < 0) throw system_failure(action);
  }
  ~FileDescriptor() { close(fd_); }
  FileDescriptor(const FileDescriptor&) = delete;
  FileDescriptor& operator=(const FileDescriptor&) = delete;

  int get() const { return fd_; }

 private:
  const int fd_;
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_FILE_DESCRIPTOR_H_
