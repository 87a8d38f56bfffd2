#include "replaced_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "encoding.h"
#include "failure.h"
#include "termination.h"

namespace greyctl {
namespace {

std::string folder_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

// The file that a link leads to; what is there and no file cannot be replaced by one.
std::string place_of(const std::string& path) {
  struct stat found = {};
  if (::stat(path.c_str(), &found) != 0) return path;
  if (!S_ISREG(found.st_mode)) {
    throw Failure(kFailed, "'" + escape_for_display(path) +
                               "' is not a regular file; use --output - for standard output");
  }
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  return error ? path : real.string();
}

// Of the file that is being written, for signals that end the process.
char partial_path[4096];

void remove_partial(int signal) {
  ::unlink(partial_path);
  ::signal(signal, SIG_DFL);
  ::raise(signal);
}

void remove_on_signals(const std::string& path) {
  if (path.size() >= sizeof(partial_path)) return;
  std::memcpy(partial_path, path.c_str(), path.size() + 1);
  on_termination(remove_partial);
}

}  // namespace

// What an earlier run left is replaced; what another one writes now is not touched.
ReplacedFile::ReplacedFile(const std::string& path)
    : path_(place_of(path)), partial_(path_ + ".partial") {
  std::error_code error;
  std::filesystem::create_directories(folder_of(path_), error);
  if (error) fail(error.value());
  const int old = ::open(partial_.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (old >= 0) {
    const bool free = ::flock(old, LOCK_EX | LOCK_NB) == 0;
    if (free) ::unlink(partial_.c_str());
    ::close(old);
    if (!free) {
      throw Failure(kFailed,
                    "'" + escape_for_display(partial_) + "' is being written by another greyctl");
    }
  }
  descriptor_ = ::open(partial_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor_ < 0) fail(errno);
  (void)::flock(descriptor_, LOCK_EX | LOCK_NB);  // nobody else knows it yet
  remove_on_signals(partial_);
}

ReplacedFile::~ReplacedFile() {
  if (descriptor_ < 0) return;
  ::unlink(partial_.c_str());
  ::close(descriptor_);
}

void ReplacedFile::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) fail(errno);
    bytes.remove_prefix(static_cast<size_t>(count));
  }
}

void ReplacedFile::commit() {
  if (::fsync(descriptor_) != 0) fail(errno);
  if (std::rename(partial_.c_str(), path_.c_str()) != 0) fail(errno);
  ::close(descriptor_);
  descriptor_ = -1;
  const int folder = ::open(folder_of(path_).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool synced = folder >= 0 && ::fsync(folder) == 0;
  const int error = errno;
  if (folder >= 0) ::close(folder);
  if (!synced) fail(error);
}

void ReplacedFile::fail(int error) {
  throw Failure(kFailed,
                "'" + escape_for_display(path_) + "' cannot be written: " + std::strerror(error));
}

}  // namespace greyctl
