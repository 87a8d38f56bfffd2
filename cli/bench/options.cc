#include "bench/options.h"

#include <netdb.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace grey::bench {

const char* operation_name(Operation operation) {
  switch (operation) {
    case Operation::kPut:
      return "put";
    case Operation::kGet:
      return "get";
    case Operation::kStaleGet:
      return "stale-get";
    case Operation::kMixed:
      return "mixed";
    case Operation::kLoad:
      return "load";
    case Operation::kErase:
      return "erase";
    case Operation::kList:
      return "list";
    case Operation::kTxn:
      return "txn";
  }
  return "";
}

namespace {

constexpr int kPatienceMs = 2000;

bool takes_connections(const addrinfo& place) {
  const int fd = socket(place.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  connect(fd, place.ai_addr, place.ai_addrlen);
  pollfd waiting{fd, POLLOUT, 0};
  int error = poll(&waiting, 1, kPatienceMs) == 1 ? 0 : ETIMEDOUT;
  socklen_t size = sizeof error;
  if (error == 0) getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
  close(fd);
  return error == 0;
}

}  // namespace

bool Endpoint::resolve() {
  const size_t colon = text.rfind(':');
  if (colon == std::string::npos) return false;
  std::string host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string port = text.substr(colon + 1);
  if (port.empty() || getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) return false;
  const addrinfo* chosen = found;
  while (chosen && !takes_connections(*chosen)) chosen = chosen->ai_next;
  if (chosen) {
    std::memcpy(&address, chosen->ai_addr, chosen->ai_addrlen);
    address_size = chosen->ai_addrlen;
  }
  freeaddrinfo(found);
  return chosen != nullptr;
}

}  // namespace grey::bench
