// For LD_PRELOAD: kills the process at its Nth crash point, where N is the size of the file that
// GREY_CRASH_FILE names. Counting begins once that file is not empty. There is a point before each
// sync and after each rename or unlink of a path that matches the extended glob GREY_CRASH_PATHS.
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>

namespace {

void crash_point(const char* operation, const char* path) {
  static const char* const control = std::getenv("GREY_CRASH_FILE");
  static const char* const pattern = std::getenv("GREY_CRASH_PATHS");
  static std::atomic<off_t> passed{0};
  struct stat file = {};
  if (control == nullptr || pattern == nullptr) return;
  if (::stat(control, &file) != 0 || file.st_size == 0) return;
  if (::fnmatch(pattern, path, FNM_EXTMATCH) != 0 || ++passed != file.st_size) return;
  ::dprintf(STDERR_FILENO, "crash point: %s %s\n", operation, path);
  ::kill(::getpid(), SIGKILL);
}

int sync_after_crash_point(long call, int fd) {
  std::error_code ignored;
  const auto path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), ignored);
  crash_point("sync", path.c_str());
  return static_cast<int>(::syscall(call, fd));
}

}  // namespace

extern "C" [[gnu::visibility("default")]] int fsync(int fd) {
  return sync_after_crash_point(SYS_fsync, fd);
}

extern "C" [[gnu::visibility("default")]] int fdatasync(int fildes) {
  return sync_after_crash_point(SYS_fdatasync, fildes);
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc calls it "new"
extern "C" [[gnu::visibility("default")]] int rename(const char* from, const char* to) noexcept {
  const int result = ::renameat(AT_FDCWD, from, AT_FDCWD, to);
  if (result == 0) crash_point("rename", to);
  return result;
}

extern "C" [[gnu::visibility("default")]] int unlink(const char* name) noexcept {
  const int result = ::unlinkat(AT_FDCWD, name, 0);
  if (result == 0) crash_point("unlink", name);
  return result;
}
