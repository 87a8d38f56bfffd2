// Signals as input for poll().
#ifndef GREY_CLI_COORDINATION_SIGNAL_QUEUE_H_
#define GREY_CLI_COORDINATION_SIGNAL_QUEUE_H_

#include <csignal>
#include <initializer_list>
#include <optional>

#include "coordination/file_descriptor.h"

namespace greyctl {

struct ReceivedSignal {
  int number = 0;
  bool is_from_kernel = false;  // For example from the terminal, not from kill().
};

class SignalQueue {
 public:
  // Blocks the signals permanently, so it must precede the start of any thread. Those that are
  // ignored, as SIGHUP is under nohup, stay ignored.
  explicit SignalQueue(std::initializer_list<int> numbers);

  int fd() const { return fd_.get(); }
  // Null if none is pending.
  std::optional<ReceivedSignal> next() const;

 private:
  FileDescriptor fd_;
};

// Ends this process by the signal's default action, if that is possible.
void die_by_signal(int number);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_SIGNAL_QUEUE_H_
