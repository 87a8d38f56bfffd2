#ifndef GREY_KERNEL_DAEMON_UNIX_SOCKET_H_
#define GREY_KERNEL_DAEMON_UNIX_SOCKET_H_

#include <sys/socket.h>

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace greyd {

// Owns a Unix domain socket that carries whole messages. A name is a path, or an abstract name
// after '@'. Failed calls set errno.
class UnixSocket {
 public:
  static constexpr size_t kMaxMessageBytes = 16'384;

  // Every blocking call fails with EAGAIN after `timeout`; zero means no limit.
  static UnixSocket open(int type, std::chrono::milliseconds timeout = {});

  explicit UnixSocket(int fd) : fd_(fd) {}
  ~UnixSocket();
  UnixSocket(const UnixSocket&) = delete;
  UnixSocket& operator=(const UnixSocket&) = delete;

  int fd() const { return fd_; }
  bool bind(std::string_view name) const;
  bool connect(std::string_view name) const;
  // Truncates the message to kMaxMessageBytes.
  bool send(std::string_view message) const;
  // An empty message means that the peer closed the connection.
  std::optional<std::string> receive() const;
  std::optional<ucred> peer() const;

 private:
  const int fd_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_UNIX_SOCKET_H_
