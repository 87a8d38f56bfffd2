// For LD_PRELOAD: advances CLOCK_REALTIME by one hour per byte of the file that
// GREY_CLOCK_SHIFT_FILE names, so that a test can step the wall clock with truncate().
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

extern "C" [[gnu::visibility("default")]] int clock_gettime(clockid_t clock_id,
                                                            timespec* tp) noexcept {
  static const char* const path = std::getenv("GREY_CLOCK_SHIFT_FILE");
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock_id, tp));
  struct stat file = {};
  if (result == 0 && clock_id == CLOCK_REALTIME && path != nullptr && ::stat(path, &file) == 0) {
    tp->tv_sec += file.st_size * 3600;
  }
  return result;
}
