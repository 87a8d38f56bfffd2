// For LD_PRELOAD: delays each fsync and fdatasync by one millisecond per byte of the file that
// GREY_SYNC_DELAY_FILE names, so that a test can change the delay with truncate().
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

namespace {

int delayed_sync(long call, int fd) {
  static const char* const path = std::getenv("GREY_SYNC_DELAY_FILE");
  struct stat file = {};
  if (path != nullptr && ::stat(path, &file) == 0 && file.st_size != 0) {
    const timespec delay{file.st_size / 1000, file.st_size % 1000 * 1'000'000};
    ::nanosleep(&delay, nullptr);
  }
  return static_cast<int>(::syscall(call, fd));
}

}  // namespace

extern "C" [[gnu::visibility("default")]] int fsync(int fd) {
  return delayed_sync(SYS_fsync, fd);
}

extern "C" [[gnu::visibility("default")]] int fdatasync(int fildes) {
  return delayed_sync(SYS_fdatasync, fildes);
}
