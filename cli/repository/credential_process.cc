#include "repository/credential_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <csignal>
#include <optional>

#include "coordination/file_descriptor.h"
#include "coordination/program.h"
#include "repository/pause.h"

namespace greyctl::backups {
namespace {

// Killed on destruction, unless it has ended.
class ShellChild {
 public:
  ShellChild(const std::string& command, const FileDescriptor& output) {
    const std::vector<std::string> words{"/bin/sh", "-c", command};
    const std::vector<char*> arguments = exec_array(words);
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, output.get(), STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    // An agent blocks termination signals and ignores SIGPIPE, which a child would inherit.
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigaddset(&signals, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    const int error =
        posix_spawn(&pid_, words[0].c_str(), &actions, &attributes, arguments.data(), environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) throw Failure(kFailed, "credential_process: " + cannot_run(words[0], error));
  }
  ShellChild(const ShellChild&) = delete;
  ShellChild& operator=(const ShellChild&) = delete;
  ~ShellChild() {
    if (exit_status()) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }

  // Null while it runs.
  std::optional<int> exit_status() {
    int status = 0;
    if (!exit_status_ && ::waitpid(pid_, &status, WNOHANG) != 0)
      exit_status_ = exit_status_of(status);
    return exit_status_;
  }

 private:
  pid_t pid_ = 0;
  std::optional<int> exit_status_;
};

// Does not wait for the end of the pipe, which a daemon that the command started may hold open.
void append_available(const FileDescriptor& pipe, std::string& output) {
  constexpr size_t kLongestOutput = size_t{1} << 20;
  for (pollfd ready{pipe.get(), POLLIN, 0}; ::poll(&ready, 1, 0) > 0;) {
    char bytes[4096];
    const ssize_t count = ::read(pipe.get(), bytes, sizeof bytes);
    if (count <= 0) return;
    output.append(bytes, static_cast<size_t>(count));
    if (output.size() > kLongestOutput)
      throw Failure(kFailed, "credential_process printed over 1 MiB");
  }
}

}  // namespace

std::string run_credential_process(const std::string& command, const std::stop_token& stop) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) throw system_failure("create a pipe");
  const FileDescriptor pipe(ends[0], "create a pipe");
  ShellChild child(command, FileDescriptor(ends[1], "create a pipe"));
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  std::string output;
  while (std::chrono::steady_clock::now() < deadline) {
    const std::optional<int> status = child.exit_status();
    append_available(pipe, output);
    if (status == 0) return output;
    if (status) {
      throw Failure(kFailed, "credential_process exited with status " + std::to_string(*status));
    }
    pause_for(std::chrono::milliseconds(10), stop);
  }
  throw Failure(kFailed, "credential_process did not finish within a minute");
}

}  // namespace greyctl::backups
