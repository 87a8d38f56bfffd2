#include "check/probe_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <functional>

namespace greyd {
namespace {

// Above a key command's default timeout, and below the time for which greyd --reload waits.
constexpr int kStepTimeoutMs = 45'000;
constexpr int kNoTimeout = -1;

enum class Received { event, end, timeout };

Received receive_event(int fd, int timeout_ms, std::string* event) {
  event->clear();
  while (true) {
    pollfd readable{fd, POLLIN, 0};
    const int ready = ::poll(&readable, 1, timeout_ms);
    if (ready == 0) return Received::timeout;
    char byte = 0;
    const ssize_t got = ready < 0 ? -1 : ::read(fd, &byte, 1);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return Received::end;
    if (byte == '\0' && !event->empty()) return Received::event;
    *event += byte;
  }
}

// Returns how the child has ended.
std::string end_child(pid_t child) {
  ::kill(child, SIGKILL);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  if (WIFSIGNALED(status)) return ::strsignal(WTERMSIG(status));
  return "exit status " + std::to_string(WEXITSTATUS(status));
}

ProbeResult await_probe(pid_t child, int fd, int key_timeout_ms) {
  std::string path;
  std::string event;
  Received received = receive_event(fd, kStepTimeoutMs, &event);
  while (received == Received::event) {
    const auto kind = static_cast<ProbeEvent>(event.front());
    if (kind != ProbeEvent::loading && kind != ProbeEvent::fetching_keys) {
      end_child(child);
      return {kind, event.substr(1), path};
    }
    path = event.substr(1);
    const bool is_fetching = kind == ProbeEvent::fetching_keys;
    received = receive_event(fd, is_fetching ? key_timeout_ms : kStepTimeoutMs, &event);
    if (is_fetching && received == Received::timeout) {
      end_child(child);
      return {ProbeEvent::incomplete, "the key provider did not respond in time", path};
    }
  }
  const std::string ending = end_child(child);
  if (path.empty()) return {ProbeEvent::incomplete, "the child process failed (" + ending + ")"};
  if (received == Received::timeout) return {ProbeEvent::error, path + ": loading timed out", path};
  return {ProbeEvent::error, path + ": the plugin terminated the process (" + ending + ")", path};
}

ProbeResult not_started(int error) {
  return {ProbeEvent::incomplete,
          std::string("cannot start a child process: ") + std::strerror(error)};
}

// `start` gets the descriptor for the child's events, and returns an errno value or 0.
ProbeResult probe_with(const std::function<int(int fd, pid_t* child)>& start, int key_timeout_ms) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return not_started(errno);
  pid_t child = 0;
  const int error = start(ends[1], &child);
  ::close(ends[1]);
  ProbeResult result =
      error == 0 ? await_probe(child, ends[0], key_timeout_ms) : not_started(error);
  ::close(ends[0]);
  return result;
}

}  // namespace

ProbeResult fork_probe(const Config& config, const std::vector<PluginFile>& plugins,
                       const ProbeUser* user) {
  const auto start = [&](int fd, pid_t* child) {
    *child = ::fork();
    if (*child != 0) return *child < 0 ? errno : 0;
    ::dup2(fd, kProbeDescriptor);
    ::dup2(STDERR_FILENO, STDOUT_FILENO);
    run_probe(config, plugins, user);
  };
  return probe_with(start, kNoTimeout);  // a provider limits its own time
}

ProbeResult spawn_probe(const std::string& config_file) {
  const auto start = [&](int fd, pid_t* child) {
    std::string words[] = {"greyd", "--probe", "--config=" + config_file};
    char* const arguments[] = {words[0].data(), words[1].data(), words[2].data(), nullptr};
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, fd, kProbeDescriptor);
    // The child's output would not have the format of the node's log.
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
      ::posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_RDWR, 0);
    }
    const int error = ::posix_spawn(child, "/proc/self/exe", &actions, nullptr, arguments, environ);
    ::posix_spawn_file_actions_destroy(&actions);
    return error;
  };
  return probe_with(start, kStepTimeoutMs);
}

}  // namespace greyd
