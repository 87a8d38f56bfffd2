#include "new_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "encoding.h"
#include "failure.h"

namespace greyctl {
namespace {

bool write_all(int descriptor, const std::string& text) {
  size_t done = 0;
  while (done < text.size()) {
    const ssize_t count = ::write(descriptor, text.data() + done, text.size() - done);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return false;
    done += static_cast<size_t>(count);
  }
  return true;
}

// Best effort: a directory may be writable but not readable.
void sync_new_file_entry(std::filesystem::path file) {
  const int directory = ::open(file.replace_filename(".").c_str(), O_RDONLY | O_CLOEXEC);
  if (directory < 0) return;
  ::fsync(directory);
  ::close(directory);
}

// 0, or the number of the error; then there is no such file, unless it was there before.
int write_one(const NewFile& file) {
  const int descriptor = ::open(file.path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor < 0) return errno;
  const bool done = write_all(descriptor, file.text) &&
                    ::fchmod(descriptor, file.is_secret ? 0600 : 0644) == 0 &&
                    ::fsync(descriptor) == 0;
  const int error = done ? 0 : errno;
  ::close(descriptor);
  if (!done) ::unlink(file.path.c_str());
  if (done) sync_new_file_entry(file.path);
  return error;
}

}  // namespace

void refuse_existing(const std::vector<std::string>& paths) {
  std::string existing;
  size_t count = 0;
  for (const std::string& path : paths) {
    struct stat found = {};
    if (::lstat(path.c_str(), &found) != 0) continue;
    existing += (count++ == 0 ? "'" : "', '") + escape_for_display(path);
  }
  if (count == 0) return;
  throw Failure(kFailed, existing + (count == 1 ? "' already exists" : "' already exist") +
                             "; move old files away first. Nothing was written");
}

void write_new_files(const std::vector<NewFile>& files) {
  for (size_t i = 0; i < files.size(); ++i) {
    const int error = write_one(files[i]);
    if (error == 0) continue;
    for (size_t written = 0; written < i; ++written) ::unlink(files[written].path.c_str());
    throw Failure(kFailed, "'" + escape_for_display(files[i].path) +
                               "' cannot be written: " + std::strerror(error));
  }
}

}  // namespace greyctl
