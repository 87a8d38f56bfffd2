#include "write_fault.h"

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <mutex>

#include "syscall_hook.h"

namespace grey::testkit {
namespace {

bool writes_to_file(const seccomp_data& call) {
  const int descriptor = static_cast<int>(call.args[0]);
  struct stat file {};
  return descriptor > STDERR_FILENO && ::fstat(descriptor, &file) == 0 && S_ISREG(file.st_mode);
}

// Writes the first half of the call's bytes, as a disk does that fills up during the call.
int64_t write_first_half(const seccomp_data& call) {
  const uint64_t half = call.args[2] / 2;
  if (half == 0 || (call.nr != SYS_write && call.nr != SYS_pwrite64)) return -ENOSPC;
  const long written = ::syscall(call.nr, call.args[0], call.args[1], half, call.args[3]);
  return written > 0 ? written : -ENOSPC;
}

}  // namespace

class WriteFault::Injector {
 public:
  Injector(Kind kind, uint64_t after) : kind_(kind), after_(after) {}

  void set_armed(bool armed) {
    const std::lock_guard lock(mutex_);
    armed_ = armed && !began_;
  }
  uint64_t writes() {
    const std::lock_guard lock(mutex_);
    return writes_;
  }
  std::optional<int64_t> intercept(const seccomp_data& call) {
    const std::lock_guard lock(mutex_);
    if (!armed_ || !writes_to_file(call)) return std::nullopt;
    if (++writes_ <= after_ || kind_ == Kind::none) return std::nullopt;
    if (!began_) {
      began_ = Clock::now();
      return kind_ == Kind::io_error ? -EIO : write_first_half(call);
    }
    if (kind_ == Kind::disk_full && Clock::now() - *began_ < kLongestFault) return -ENOSPC;
    return std::nullopt;
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kLongestFault{1};

  const Kind kind_;
  const uint64_t after_;
  std::mutex mutex_;
  bool armed_ = false;
  uint64_t writes_ = 0;
  std::optional<Clock::time_point> began_;
};

WriteFault::WriteFault(Kind kind, uint64_t after)
    : injector_(std::make_shared<Injector>(kind, after)),
      works_(hook_syscalls(
          {SYS_write, SYS_pwrite64, SYS_writev, SYS_pwritev, SYS_pwritev2, SYS_fallocate},
          [injector = injector_](const seccomp_data& call) { return injector->intercept(call); })) {
}

void WriteFault::arm() {
  injector_->set_armed(true);
}

void WriteFault::disarm() {
  injector_->set_armed(false);
}

uint64_t WriteFault::writes() const {
  return injector_->writes();
}

}  // namespace grey::testkit
