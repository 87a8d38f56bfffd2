#include "daemon/unix_socket.h"

#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>

namespace greyd {
namespace {

bool call_with_address(int (*call)(int, const sockaddr*, socklen_t), int fd,
                       std::string_view name) {
  sockaddr_un address{};
  if (name.size() >= sizeof(address.sun_path)) {
    errno = ENAMETOOLONG;
    return false;
  }
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path, name.size());
  if (name.starts_with('@')) address.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  return TEMP_FAILURE_RETRY(call(fd, reinterpret_cast<const sockaddr*>(&address), size)) == 0;
}

}  // namespace

UnixSocket UnixSocket::open(int type, std::chrono::milliseconds timeout) {
  const int fd = ::socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
  const timeval limit{timeout.count() / 1000, timeout.count() % 1000 * 1000};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO}) {
    ::setsockopt(fd, SOL_SOCKET, option, &limit, sizeof(limit));
  }
  return UnixSocket(fd);
}

UnixSocket::~UnixSocket() {
  if (fd_ >= 0) ::close(fd_);
}

bool UnixSocket::bind(std::string_view name) const {
  return call_with_address(::bind, fd_, name);
}

bool UnixSocket::connect(std::string_view name) const {
  return call_with_address(::connect, fd_, name);
}

bool UnixSocket::send(std::string_view message) const {
  message = message.substr(0, kMaxMessageBytes);
  return TEMP_FAILURE_RETRY(::send(fd_, message.data(), message.size(), MSG_NOSIGNAL)) >= 0;
}

std::optional<std::string> UnixSocket::receive() const {
  char message[kMaxMessageBytes];
  const ssize_t size = TEMP_FAILURE_RETRY(::recv(fd_, message, sizeof(message), 0));
  if (size < 0) return std::nullopt;
  return std::string(message, static_cast<size_t>(size));
}

std::optional<ucred> UnixSocket::peer() const {
  ucred process{};
  socklen_t size = sizeof(process);
  if (::getsockopt(fd_, SOL_SOCKET, SO_PEERCRED, &process, &size) != 0) return std::nullopt;
  return process;
}

}  // namespace greyd
