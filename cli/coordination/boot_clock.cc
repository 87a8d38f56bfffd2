#include "coordination/boot_clock.h"

#include <poll.h>
#include <sys/timerfd.h>

#include <ctime>
#include <vector>

namespace greyctl {

BootTime boot_time() {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return BootTime(int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000);
}

Poller::Poller() : timer_(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC), "create a timer") {}

void Poller::wait(std::initializer_list<int> fds, BootTime deadline) const {
  if (deadline <= boot_time()) return;
  itimerspec setting{};  // Zeros disarm the timer.
  if (deadline != kNever) {
    setting.it_value.tv_sec = deadline.count() / 1000;
    setting.it_value.tv_nsec = deadline.count() % 1000 * 1'000'000;
  }
  timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &setting, nullptr);
  std::vector<pollfd> watched = {{timer_.get(), POLLIN, 0}};
  for (const int fd : fds) watched.push_back({fd, POLLIN, 0});
  poll(watched.data(), watched.size(), -1);
}

}  // namespace greyctl
