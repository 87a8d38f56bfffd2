// Turns termination signals into a stop request.
#ifndef GREY_CLI_BACKUP_STOP_ON_SIGNAL_H_
#define GREY_CLI_BACKUP_STOP_ON_SIGNAL_H_

#include <stop_token>
#include <thread>

#include "coordination/boot_clock.h"
#include "coordination/signal_queue.h"

namespace greyctl::backups {

// It must be created before any other thread. A second signal ends the process immediately.
class StopOnSignal {
 public:
  std::stop_token token() const { return source_.get_token(); }

 private:
  void watch(const std::stop_token& done) {
    while (!done.stop_requested()) {
      poller_.wait({signals_.fd()}, boot_time() + BootTime(100));
      const auto signal = signals_.next();
      if (signal && !source_.request_stop()) die_by_signal(signal->number);
    }
  }

  const SignalQueue signals_{SIGHUP, SIGINT, SIGTERM};
  const Poller poller_;
  std::stop_source source_;
  std::jthread thread_{[this](const std::stop_token& done) { watch(done); }};
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_STOP_ON_SIGNAL_H_
