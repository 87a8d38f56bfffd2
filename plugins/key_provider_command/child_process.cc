#include "child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

namespace grey::key_command {
namespace {

// The exit is polled: SIGCHLD belongs to the daemon, and pidfd_open needs Linux 5.3.
constexpr int kPollMs = 10;
constexpr int kReapLimitMs = 5000;

// The write end stays open here too. The end of the output is the child's exit and not the end of
// the pipe, which an agent that the child has started may keep open.
class OutputPipe {
 public:
  OutputPipe() = default;
  ~OutputPipe() {
    for (const int fd : fds_) {
      if (fd >= 0) ::close(fd);
    }
  }
  OutputPipe(const OutputPipe&) = delete;
  OutputPipe& operator=(const OutputPipe&) = delete;

  bool open() {
    return ::pipe2(fds_, O_CLOEXEC) == 0 && ::fcntl(fds_[0], F_SETFL, O_NONBLOCK) == 0;
  }
  int read_end() const { return fds_[0]; }
  int write_end() const { return fds_[1]; }

  // Reads until the pipe is empty or the buffer is full.
  void read_into(SecretBuffer& buffer) {
    while (buffer.available() != 0) {
      const ssize_t got = ::read(fds_[0], buffer.tail(), buffer.available());
      if (got <= 0) return;
      buffer.commit(static_cast<size_t>(got));
    }
  }

 private:
  int fds_[2] = {-1, -1};
};

// The wait is bounded, because a process in uninterruptible sleep outlives SIGKILL.
void kill_and_reap(pid_t pid) {
  ::kill(-pid, SIGKILL);
  ::kill(pid, SIGKILL);  // it may have left its group
  for (int ms = 0; ms < kReapLimitMs && ::waitpid(pid, nullptr, WNOHANG) == 0; ms += kPollMs) {
    ::poll(nullptr, 0, kPollMs);
  }
}

Outcome start_failure(const std::string& program, int error) {
  std::string problem = std::string("cannot be started: ") + std::strerror(error);
  if (error == ENOEXEC) problem += "; a script needs a first line such as #!/bin/sh";
  if (error == ENOENT && program.find(' ') != std::string::npos) {
    problem += "; no shell is used, so make each argument a separate list item";
  }
  return {StatusCode::io_error, problem};
}

Outcome outcome_of(int status) {
  if (WIFSIGNALED(status)) {
    return {StatusCode::unreachable,
            "was terminated by signal " + std::to_string(WTERMSIG(status))};
  }
  if (WEXITSTATUS(status) == 0) return {};
  return {StatusCode::unreachable, "exited with status " + std::to_string(WEXITSTATUS(status))};
}

}  // namespace

Outcome run_child(const std::vector<std::string>& command, const Variables& variables, Clock* clock,
                  uint64_t timeout_ns, SecretBuffer& out, SecretBuffer& err) {
  OutputPipe out_pipe;
  OutputPipe err_pipe;
  if (!out_pipe.open() || !err_pipe.open()) return start_failure(command[0], errno);
  pid_t pid = 0;
  const int error =
      spawn_program(command, variables, out_pipe.write_end(), err_pipe.write_end(), &pid);
  if (error != 0) return start_failure(command[0], error);

  const uint64_t deadline_ns = clock->monotonic_ns() + timeout_ns;
  do {
    pollfd pipes[] = {{out_pipe.read_end(), POLLIN, 0}, {err_pipe.read_end(), POLLIN, 0}};
    ::poll(pipes, 2, kPollMs);
    int status = 0;
    const pid_t exited = ::waitpid(pid, &status, WNOHANG);  // first, so that no output is missed
    out_pipe.read_into(out);
    err_pipe.read_into(err);
    if (exited < 0) {
      return {StatusCode::io_error,
              "has an unknown exit status; do not start greyd with SIGCHLD ignored"};
    }
    if (out.available() == 0) {
      if (exited == 0) kill_and_reap(pid);
      return {StatusCode::too_large,
              "printed more than " + std::to_string(out.text().size() - 1) + " bytes"};
    }
    if (exited == pid) return outcome_of(status);
    if (err.available() == 0) {
      SecretBuffer discarded(kMaxKeyTextBytes);
      err_pipe.read_into(discarded);
    }
  } while (clock->monotonic_ns() < deadline_ns);
  kill_and_reap(pid);
  return {StatusCode::timed_out,
          "timed out after " + std::to_string(timeout_ns / 1'000'000) + " ms"};
}

}  // namespace grey::key_command
