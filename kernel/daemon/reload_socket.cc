#include "daemon/reload_socket.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <memory>
#include <utility>

namespace greyd {
namespace {

constexpr char kReloadOk[] = "ok\n";
constexpr char kReloadFailed[] = "failed\n";

// Containers that share a network namespace may have the same process ids.
std::string reload_socket_name(pid_t pid) {
  struct stat pid_namespace = {};
  ::stat("/proc/self/ns/pid", &pid_namespace);
  return "@greyd/reload/" + std::to_string(pid_namespace.st_ino) + "/" + std::to_string(pid);
}

// greyd blocks the signal and reads it from a descriptor. A wrapper may catch and forward it.
bool handles_sighup(pid_t pid) {
  std::ifstream status("/proc/" + std::to_string(pid) + "/status");
  for (std::string line; std::getline(status, line);) {
    if (!line.starts_with("SigBlk:") && !line.starts_with("SigCgt:")) continue;
    const auto mask = std::strtoull(line.c_str() + line.find(':') + 1, nullptr, 16);
    if ((mask >> (SIGHUP - 1) & 1) != 0) return true;
  }
  return false;
}

ReloadResult reload_failure(pid_t pid, const std::string& reason) {
  return {false, "cannot reload process " + std::to_string(pid) + ": " + reason};
}

ReloadResult reload_by_signal(pid_t pid) {
  if (::kill(pid, 0) != 0) return reload_failure(pid, std::strerror(errno));
  if (!handles_sighup(pid)) return reload_failure(pid, "it is not greyd, or has not started yet");
  if (::kill(pid, SIGHUP) != 0) return reload_failure(pid, std::strerror(errno));
  return {true, "sent SIGHUP to process " + std::to_string(pid) +
                    ", which does not confirm reloads; see its log for the result"};
}

}  // namespace

ReloadSocket::ReloadSocket(std::function<void(ReloadReply)> reload)
    : reload_(std::move(reload)),
      listener_(UnixSocket::open(SOCK_SEQPACKET | SOCK_NONBLOCK)),
      stop_fd_(::eventfd(0, EFD_CLOEXEC)) {
  constexpr int kBacklog = 16;
  if (stop_fd_ < 0 || !listener_.bind(reload_socket_name(::getpid())) ||
      ::listen(listener_.fd(), kBacklog) != 0) {
    error_ = std::strerror(errno);
    return;
  }
  thread_ = std::thread([this] { serve(); });
  ::pthread_setname_np(thread_.native_handle(), "reload");
}

ReloadSocket::~ReloadSocket() {
  if (stop_fd_ < 0) return;
  ::eventfd_write(stop_fd_, 1);
  if (thread_.joinable()) thread_.join();
  ::close(stop_fd_);
}

void ReloadSocket::serve() {
  constexpr int kRetryMs = 100;  // accept fails while the process has no free descriptor
  for (;;) {
    pollfd fds[2] = {{stop_fd_, POLLIN, 0}, {listener_.fd(), POLLIN, 0}};
    ::poll(fds, 2, -1);
    if (fds[0].revents != 0) return;
    if (!accept_request()) ::poll(fds, 1, kRetryMs);
  }
}

bool ReloadSocket::accept_request() {
  const int fd = ::accept4(listener_.fd(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (fd < 0) return false;
  const auto client = std::make_shared<UnixSocket>(fd);
  const auto respond = [client](const ReloadResult& result) {
    client->send((result.ok ? kReloadOk : kReloadFailed) + result.message);
  };
  const auto peer = client->peer();
  if (peer && (peer->uid == 0 || peer->uid == ::geteuid())) {
    reload_(respond);
  } else {
    respond({false, "only root and the node's user may reload it\n"});
  }
  return true;
}

ReloadResult request_reload(pid_t pid, std::chrono::milliseconds timeout) {
  constexpr char kTimedOut[] = "it did not respond in time, but may still reload; see its log";
  const UnixSocket node = UnixSocket::open(SOCK_SEQPACKET, timeout);
  if (!node.connect(reload_socket_name(pid))) {
    return errno == EAGAIN ? reload_failure(pid, kTimedOut) : reload_by_signal(pid);
  }
  // Any process can bind an abstract name.
  if (const auto peer = node.peer(); !peer || peer->pid != pid) return reload_by_signal(pid);
  const std::optional<std::string> response = node.receive();
  if (!response && errno == EAGAIN) return reload_failure(pid, kTimedOut);
  if (!response || response->empty()) return reload_failure(pid, "the node is stopping");
  return {response->starts_with(kReloadOk), response->substr(response->find('\n') + 1)};
}

}  // namespace greyd
