#include "host/loop_ports.h"

#include <unistd.h>

namespace greyd {
namespace {

// Ports are random, so this fails less than once in 3,000 dials.
constexpr uint32_t kPortAttemptsPerLoop = 8;

int dialling_socket(int family) {
  return ::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP);
}

// Returns the ephemeral port, or 0.
uint16_t bind_any_port(int fd, const SocketAddress& target) {
  const int on = 1;  // a server can still listen on the port
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  SocketAddress local;
  local.storage.ss_family = target.storage.ss_family;
  local.size = target.size;
  const bool bound =
      ::bind(fd, local.get(), local.size) == 0 && ::getsockname(fd, local.get(), &local.size) == 0;
  return bound ? to_net_address(local).port : 0;
}

}  // namespace

uint32_t loop_of_port(uint16_t source_port, uint32_t loop_count) {
  return source_port / 2U % loop_count;  // Linux gives odd ports to bind and even ones to connect
}

int socket_for_loop(const SocketAddress& target, uint32_t loop, uint32_t loop_count) {
  const uint32_t attempts = loop_count > 1 ? kPortAttemptsPerLoop * loop_count : 0;
  for (uint32_t attempt = 0; attempt < attempts; ++attempt) {
    const int fd = dialling_socket(target.family());
    if (fd < 0) return fd;
    const uint16_t port = bind_any_port(fd, target);
    const bool may_dial_itself = port == to_net_address(target).port;
    if (port != 0 && !may_dial_itself && loop_of_port(port, loop_count) == loop) return fd;
    ::close(fd);
    if (port == 0) break;
  }
  return dialling_socket(target.family());
}

}  // namespace greyd
