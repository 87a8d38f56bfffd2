// Time that keeps running while this machine is suspended, as a lease's TTL does.
#ifndef GREY_CLI_COORDINATION_BOOT_CLOCK_H_
#define GREY_CLI_COORDINATION_BOOT_CLOCK_H_

#include <chrono>
#include <initializer_list>

#include "coordination/file_descriptor.h"

namespace greyctl {

// Time since boot.
using BootTime = std::chrono::milliseconds;
inline constexpr BootTime kNever = BootTime::max();

BootTime boot_time();

// poll() with a deadline in BootTime.
class Poller {
 public:
  Poller();

  // Returns when one of `fds` is readable or closed, or at `deadline`, or spuriously. Negative
  // descriptors are ignored.
  void wait(std::initializer_list<int> fds, BootTime deadline) const;

 private:
  FileDescriptor timer_;
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_BOOT_CLOCK_H_
