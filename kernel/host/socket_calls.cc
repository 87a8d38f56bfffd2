#include "host/socket_calls.h"

#include <liburing.h>

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <cstring>
#include <system_error>

namespace greyd {

std::unique_ptr<SocketCalls> SocketCalls::make(std::string* why_not) {
  std::unique_ptr<SocketCalls> calls(new SocketCalls);
  // Otherwise one call that fails keeps those behind it from being carried out.
  int error = io_uring_queue_init(kMost, calls->ring_.get(), IORING_SETUP_SUBMIT_ALL);
  if (error != 0) {
    calls->ring_->ring_fd = -1;
  } else {
    // A filter may allow the one system call and not the other.
    io_uring_sqe* call = calls->next();
    io_uring_prep_nop(call);
    io_uring_sqe_set_data64(call, 0);
    error = calls->carry_out();
  }
  if (error == 0) return calls;
  *why_not = std::strerror(-error);
  return nullptr;
}

SocketCalls::SocketCalls() : ring_(std::make_unique<io_uring>()) {}

SocketCalls::~SocketCalls() {
  if (ring_->ring_fd >= 0) io_uring_queue_exit(ring_.get());
}

io_uring_sqe* SocketCalls::next() {
  assert(count_ < kMost);
  return io_uring_get_sqe(ring_.get());
}

void SocketCalls::receive(int fd, uint8_t* into, uint32_t size) {
  io_uring_sqe* call = next();
  io_uring_prep_recv(call, fd, into, size, MSG_DONTWAIT);
  io_uring_sqe_set_data64(call, count_++);
}

void SocketCalls::send(int fd, const msghdr* message) {
  io_uring_sqe* call = next();
  io_uring_prep_sendmsg(call, fd, message, MSG_NOSIGNAL | MSG_DONTWAIT);
  io_uring_sqe_set_data64(call, count_++);
}

const int* SocketCalls::run() {
  const int error = carry_out();
  if (error != 0) throw std::system_error(-error, std::generic_category(), "io_uring_enter");
  return results_.data();
}

// 0 or minus errno. Short of memory the kernel takes a part of them, and the rest when asked again.
int SocketCalls::carry_out() {
  uint32_t left = std::max(count_, 1u);  // the one that only tries out has no number
  count_ = 0;
  while (left > 0) {
    const int taken = io_uring_submit_and_wait(ring_.get(), left);
    if (taken < 0 && taken != -EINTR && taken != -EAGAIN && taken != -EBUSY) return taken;
    io_uring_cqe* done = nullptr;
    while (left > 0 && io_uring_peek_cqe(ring_.get(), &done) == 0) {
      results_[io_uring_cqe_get_data64(done)] = done->res;
      io_uring_cqe_seen(ring_.get(), done);
      --left;
    }
  }
  return 0;
}

}  // namespace greyd
