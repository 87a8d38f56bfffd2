// Replaces socket_calls.cc in a build without liburing. No SocketCalls object ever exists, so the
// event loops use plain system calls.
#include <cstdlib>

#include "host/socket_calls.h"

struct io_uring {};

namespace greyd {

std::unique_ptr<SocketCalls> SocketCalls::make(std::string* why_not) {
  *why_not = "built without liburing";
  return nullptr;
}

SocketCalls::~SocketCalls() = default;

void SocketCalls::receive(int /*fd*/, uint8_t* /*into*/, uint32_t /*size*/) {
  std::abort();
}

void SocketCalls::send(int /*fd*/, const msghdr* /*message*/) {
  std::abort();
}

const int* SocketCalls::run() {
  std::abort();
}

}  // namespace greyd
