// A listening TCP socket on loop 0 that spreads its connections over all loops.
#ifndef GREY_KERNEL_HOST_SOCKET_LISTENER_H_
#define GREY_KERNEL_HOST_SOCKET_LISTENER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "grey/glue/loop_object.h"
#include "grey/glue/ref.h"
#include "grey/net.h"
#include "host/connection_quota.h"
#include "host/loop_group.h"
#include "host/reactor.h"
#include "host/socket_stream.h"

namespace greyd {

enum class LoopChoice { round_robin, by_source_port };

// When the process or the system has no more descriptors it waits for kRetryNs before it accepts
// again; connections meanwhile wait in the kernel's backlog. Above the quota they are closed at
// once, so that who comes knows; but first, if the acceptor can make room (grey/crowd.h),
// they wait for kRoomNs at most.
class SocketListener final : public grey::LoopObject<grey::Listener>,
                             private FdTarget,
                             private grey::Task {
 public:
  static constexpr uint64_t kRetryNs = 100'000'000;
  static constexpr uint64_t kRoomNs = 1'000'000'000;

  // Takes over `fd`, which listens and does not block. One reference for the caller. `quota` may be
  // null: then there is none.
  SocketListener(LoopGroup& loops, int fd, grey::Acceptor* acceptor, const StreamOptions& options,
                 const std::shared_ptr<ConnectionQuota>& quota, LoopChoice choice);

  // Waits for an on_accept() that runs on another loop. May be called inside on_accept on loop 0.
  void close() noexcept override;

  const std::string& address() const { return address_; }

 private:
  struct Gate;

  ~SocketListener() override;

  void on_unused() noexcept override { close(); }
  void on_readable() noexcept override;
  void on_writable() noexcept override {}
  void run() noexcept override;  // the retry timer
  void look_again(uint64_t after_ns);
  void accepted(int fd, uint16_t source_port);
  void hand_over(int fd, uint16_t source_port, ConnectionPlace place);
  bool waits_for_room();
  void ask_for_room();
  template <typename Function>
  void on_loop(LoopThread* loop, Function function);

  LoopGroup& loops_;
  const StreamOptions options_;
  const LoopChoice choice_;
  std::optional<ListenerQuota> quota_;
  std::unique_ptr<FdWatch> watch_;  // null once closed
  std::shared_ptr<Gate> gate_;
  std::string address_;
  uint32_t next_loop_ = 0;
  uint64_t full_since_ns_ = 0;  // 0: there is room, or was when it was last looked for
  uint64_t ask_next_ns_ = 0;    // for room
  grey::Ref<grey::Timer> retry_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_SOCKET_LISTENER_H_
