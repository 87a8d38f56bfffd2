// The calls of many sockets in one system call, by io_uring (liburing, "Efficient IO with
// io_uring").
#ifndef GREY_KERNEL_HOST_SOCKET_CALLS_H_
#define GREY_KERNEL_HOST_SOCKET_CALLS_H_

#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>

struct io_uring;
struct io_uring_sqe;

namespace greyd {

// Nothing waits: each call is as with MSG_DONTWAIT. One thread.
class SocketCalls {
 public:
  static constexpr uint32_t kMost = 64;  // between two run()

  // Null, and why, where the kernel has no io_uring, is older than 5.18 or forbids it, and in a
  // build without liburing.
  static std::unique_ptr<SocketCalls> make(std::string* why_not);
  ~SocketCalls();
  SocketCalls(const SocketCalls&) = delete;
  SocketCalls& operator=(const SocketCalls&) = delete;

  // What they point to is borrowed until run() has returned, and the descriptors stay open so long.
  void receive(int fd, uint8_t* into, uint32_t size);
  void send(int fd, const msghdr* message);
  // What each call returned, in their order: bytes, or minus errno. Valid until the next run().
  const int* run();

 private:
  SocketCalls();
  io_uring_sqe* next();
  int carry_out();

  const std::unique_ptr<io_uring> ring_;
  uint32_t count_ = 0;
  std::array<int, kMost> results_{};
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_SOCKET_CALLS_H_
