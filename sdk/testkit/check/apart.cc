#include "apart.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>

namespace grey::testkit {
namespace {

uint64_t now_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

// False when the time is over. The child's end closes the pipe.
bool wait_for_end(int pipe, uint64_t limit_ms, const std::function<bool()>& on_wait) {
  const uint64_t end_ms = now_ms() + limit_ms;
  for (uint64_t now = now_ms(); now < end_ms; now = now_ms()) {
    pollfd ended{pipe, 0, 0};
    const int wait_ms = static_cast<int>(std::min<uint64_t>(end_ms - now, 100));
    if (::poll(&ended, 1, wait_ms) == 1) return true;
    if (!on_wait()) return false;
  }
  return false;
}

}  // namespace

Ending run_apart(Notes& notes, const std::function<void()>& work, uint64_t limit_ms,
                 bool on_purpose, const std::function<bool()>& on_wait) {
  notes.clear();
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return {Ending::Kind::wrong, "cannot create a pipe"};
  const pid_t child = ::fork();
  if (child < 0) return {Ending::Kind::wrong, std::string("cannot fork: ") + std::strerror(errno)};
  if (child == 0) {
    ::close(ends[0]);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    work();
    ::_exit(0);
  }
  ::close(ends[1]);
  const bool ended = wait_for_end(ends[0], limit_ms, on_wait);
  ::close(ends[0]);
  if (!ended) ::kill(child, SIGKILL);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;

  const std::string asked = notes.asked().empty() ? "startup" : notes.asked();
  if (!ended && on_purpose) return {Ending::Kind::killed, ""};
  if (!ended) {
    return {Ending::Kind::wrong,
            asked + ": the plugin did not return within " + std::to_string(limit_ms / 1000) + " s"};
  }
  if (WIFSIGNALED(status)) {
    return {Ending::Kind::wrong, asked + ": the process was terminated by signal " +
                                     std::to_string(WTERMSIG(status)) + " (" +
                                     ::strsignal(WTERMSIG(status)) + ")"};
  }
  switch (WEXITSTATUS(status)) {
    case 0:
      return {Ending::Kind::fine, ""};
    case Notes::kWrongStatus:
      return {Ending::Kind::wrong, notes.said()};
    case Notes::kSkipStatus:
      return {Ending::Kind::skipped, notes.said()};
    default:
      return {Ending::Kind::wrong,
              asked + ": the process exited with status " + std::to_string(WEXITSTATUS(status))};
  }
}

}  // namespace grey::testkit
