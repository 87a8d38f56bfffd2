#include "file_provider.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "grey/glue/master_keys.h"
#include "grey/glue/ref.h"
#include "grey/notices.h"

namespace grey::key_file {
namespace {

namespace fs = std::filesystem;

bool looks_like_key(const std::string& path) {
  return std::strspn(path.c_str(), "0123456789abcdefABCDEF") >= kEncryptionKeyBytes;
}

// The functions that return a string return the reason for a failure, or "".

std::string resolve_credential(std::string& path) {
  if (path.find('/') != std::string::npos) return {};
  if (looks_like_key(path)) {
    return "plugins.options.file.path looks like a key; set it to the path of a file with the key";
  }
  const char* directory = std::getenv("CREDENTIALS_DIRECTORY");
  if (!directory || *directory == '\0') {
    return "cannot read the master key from the systemd credential " + path +
           ": CREDENTIALS_DIRECTORY is not set. Add LoadCredential=" + path +
           ":FILE to the unit, or set plugins.options.file.path to an absolute path. Outside "
           "systemd, as for greyctl fsck, set CREDENTIALS_DIRECTORY to a directory that contains " +
           path;
  }
  path = fs::path(directory) / path;
  return {};
}

std::string read_descriptor(int fd, SecretBuffer& text) {
  struct stat info = {};
  if (::fstat(fd, &info) != 0) return std::strerror(errno);
  if (!S_ISREG(info.st_mode)) return "it is not a regular file";
  while (text.available() != 0) {
    const ssize_t got = ::read(fd, text.tail(), text.available());
    if (got == 0) break;
    if (got < 0 && errno != EINTR) return std::strerror(errno);
    if (got > 0) text.commit(static_cast<size_t>(got));
  }
  return {};
}

std::string read_file(const std::string& path, SecretBuffer& text) {
  // Without O_NONBLOCK, opening a FIFO waits for a writer.
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (fd < 0) return std::strerror(errno);
  std::string problem = read_descriptor(fd, text);
  ::close(fd);
  return problem;
}

}  // namespace

Status FileProvider::fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept {
  std::string path = host()->config()->text("path");  // the descriptor has a default
  if (const std::string problem = resolve_credential(path); !problem.empty()) {
    set_error(error, problem);
    return make_status(looks_like_key(path) ? StatusCode::invalid_argument : StatusCode::io_error);
  }
  const char* data_dir = host()->config()->text("node.data_dir");
  report(find_exposure(path, data_dir ? data_dir : ""));
  SecretBuffer text(kMaxKeyTextBytes + 1);  // the extra byte reveals a file that is too large
  if (const std::string problem = read_file(path, text); !problem.empty()) {
    set_error(error, "cannot read the master key file " + path + ": " + problem);
    return make_status(StatusCode::io_error);
  }
  if (const std::string problem = parse_master_keys(text.text(), receiver); !problem.empty()) {
    set_error(error, "the master key file " + path + " is invalid: " + problem);
    return make_status(StatusCode::invalid_argument);
  }
  return ok_status();
}

void FileProvider::report(const Exposure& exposure) {
  if (!exposure.problem.empty() && exposure.problem != logged_problem_) {
    log_line(host(), LogLevel::warning, exposure.problem);
  }
  logged_problem_ = exposure.problem;
  if (const auto notices = query_interface<Notices>(host())) {
    notices->set("plugins.problem.file", NoticeKind::problem, exposure.problem.c_str());
    notices->set("file.same_file_system", NoticeKind::notice, exposure.notice.c_str());
  }
}

}  // namespace grey::key_file
