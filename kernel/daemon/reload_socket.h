// Both ends of `greyd --reload PID`, which reloads like SIGHUP but also gets the result.
//
// The node listens on an abstract Unix socket named after its process id, so the client needs
// neither a valid configuration file nor a runtime directory. Connecting is the request; the node
// reads nothing. It responds with "ok\n" or "failed\n", followed by any message. After a package
// upgrade, the two ends are different releases.
#ifndef GREY_KERNEL_DAEMON_RELOAD_SOCKET_H_
#define GREY_KERNEL_DAEMON_RELOAD_SOCKET_H_

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <string>
#include <thread>

#include "daemon/reload_done.h"
#include "daemon/unix_socket.h"

namespace greyd {

// Accepts requests from root and from the node's own user.
class ReloadSocket {
 public:
  // Calls `reload` on the socket's own thread until the destructor returns. It must not block.
  explicit ReloadSocket(std::function<void(ReloadReply)> reload);
  ~ReloadSocket();

  // Why the socket does not listen, or an empty string.
  const std::string& error() const { return error_; }

 private:
  void serve();
  bool accept_request();

  const std::function<void(ReloadReply)> reload_;
  const UnixSocket listener_;
  const int stop_fd_;
  std::string error_;
  std::thread thread_;
};

// Reloads the node with this process id and waits for the result. A process without the socket,
// such as greyd 0.3, gets SIGHUP instead, unless that would terminate it.
ReloadResult request_reload(pid_t pid, std::chrono::milliseconds timeout);

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_RELOAD_SOCKET_H_
