#include "coordination/line_output.h"

#include <poll.h>
#include <unistd.h>

#include <csignal>

namespace greyctl {
namespace {

// Without this check, `greyctl kv watch | head -1` would run until the second event.
bool is_output_closed() {
  pollfd output{STDOUT_FILENO, 0, 0};
  return poll(&output, 1, 0) > 0 && (output.revents & (POLLERR | POLLHUP)) != 0;
}

}  // namespace

void print_watch(Context& context, const WatchRequest& request,
                 const std::function<void(const WatchLine&)>& print) {
  std::signal(SIGPIPE, [](int number) { _exit(is_output_closed() ? kDone : 128 + number); });
  const auto on_line = [&](const WatchLine& line) {
    print(line);
    if (!context.out().flush()) throw Failure(kFailed, "the output could not be written");
    return !is_output_closed();
  };
  const auto on_warning = [&](const std::string& message) {
    context.err() << "greyctl: warning: " + message + "\n";
  };
  follow_watch(context.api(), request, {on_line, on_warning});
}

}  // namespace greyctl
