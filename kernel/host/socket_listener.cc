#include "host/socket_listener.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "grey/crowd.h"
#include "grey/glue/plugin.h"
#include "host/loop_ports.h"
#include "host/socket_address.h"

namespace greyd {
namespace {

// So many connections are accepted before other sockets have their turn.
constexpr int kAcceptsPerTurn = 64;
constexpr uint64_t kRoomStepNs = 10'000'000;

bool out_of_resources(int error) {
  return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

}  // namespace

// What the loops above 0 share with the listener. They hold the lock shared while they call the
// acceptor; close() takes it alone, so that no call is under way when it returns.
struct SocketListener::Gate {
  std::shared_mutex mutex;
  grey::Acceptor* acceptor = nullptr;  // null once closed
};

SocketListener::SocketListener(LoopGroup& loops, int fd, grey::Acceptor* acceptor,
                               const StreamOptions& options,
                               const std::shared_ptr<ConnectionQuota>& quota, LoopChoice choice)
    : loops_(loops),
      options_(options),
      choice_(choice),
      watch_(std::make_unique<FdWatch>(loops.loop(0)->reactor(), fd, static_cast<FdTarget*>(this))),
      gate_(std::make_shared<Gate>()),
      address_(bound_address(fd)) {
  gate_->acceptor = acceptor;
  if (quota) quota_.emplace(quota);
  watch_->arm_read();
}

SocketListener::~SocketListener() = default;

void SocketListener::close() noexcept {
  loops_.loop(0)->assert_usable_here();
  watch_.reset();
  retry_ = {};
  std::unique_lock lock(gate_->mutex);
  gate_->acceptor = nullptr;
}

void SocketListener::on_readable() noexcept {
  const Hold hold(this);
  for (int i = 0; i < kAcceptsPerTurn && watch_; ++i) {
    if (waits_for_room()) return look_again(kRoomStepNs);
    SocketAddress source;
    source.size = sizeof(source.storage);
    const int fd =
        ::accept4(watch_->fd(), source.get(), &source.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      accepted(fd, to_net_address(source).port);
      continue;
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) break;
    if (out_of_resources(errno)) {
      return look_again(kRetryNs);
    }
    // Everything else concerns one connection that is already gone, such as ECONNABORTED.
  }
  if (watch_) watch_->arm_read();
}

void SocketListener::look_again(uint64_t after_ns) {
  if (!retry_) retry_ = grey::Ref<grey::Timer>::adopt(loops_.loop(0)->make_timer(this));
  retry_->arm(loops_.loop(0)->now_ns() + after_ns);
}

void SocketListener::run() noexcept {
  on_readable();
}

// Those that use their connections for nothing are asked to go, and the others wait meanwhile.
// Those who come when that has helped nobody do not wait, but ask all the same: who was busy may be
// idle.
bool SocketListener::waits_for_room() {
  if (!quota_ || !quota_->is_full()) {
    full_since_ns_ = 0;
    return false;
  }
  if (!gate_->acceptor->extension(grey::CrowdAcceptor::kInterfaceId)) return false;
  const uint64_t now = loops_.loop(0)->now_ns();
  if (full_since_ns_ == 0) full_since_ns_ = now;
  if (now >= ask_next_ns_) {
    ask_next_ns_ = now + kRoomStepNs;
    ask_for_room();
  }
  return now - full_since_ns_ < kRoomNs;
}

void SocketListener::ask_for_room() {
  for (uint32_t i = 0; i < loops_.count(); ++i) {
    LoopThread* loop = loops_.loop(i);
    on_loop(loop, [loop](grey::Acceptor* acceptor) {
      void* extension = acceptor ? acceptor->extension(grey::CrowdAcceptor::kInterfaceId) : nullptr;
      if (extension) static_cast<grey::CrowdAcceptor*>(extension)->make_room(loop);
    });
  }
}

void SocketListener::accepted(int fd, uint16_t source_port) {
  ConnectionPlace place = quota_ ? quota_->take(loops_.loop(0)->now_ns()) : nullptr;
  if (quota_ && !place) {
    ::close(fd);
  } else {
    hand_over(fd, source_port, std::move(place));
  }
}

void SocketListener::hand_over(int fd, uint16_t source_port, ConnectionPlace place) {
  if (choice_ == LoopChoice::by_source_port) next_loop_ = loop_of_port(source_port, loops_.count());
  LoopThread* loop = loops_.loop(next_loop_);
  next_loop_ = (next_loop_ + 1) % loops_.count();
  on_loop(loop, [loop, fd, options = options_, place = std::move(place)](grey::Acceptor* acceptor) {
    if (acceptor) {
      acceptor->on_accept(SocketStream::adopt(loop, fd, options, place).detach());
    } else {
      ::close(fd);
    }
  });
}

// Calls `function` with the acceptor, or with null once the listener is closed.
template <typename Function>
void SocketListener::on_loop(LoopThread* loop, Function function) {
  // No lock on loop 0: close() comes on this thread only, perhaps from inside the call.
  if (loop->is_current()) return function(gate_->acceptor);
  grey::post(loop, [gate = gate_, function = std::move(function)] {
    std::shared_lock lock(gate->mutex);
    function(gate->acceptor);
  });
}

}  // namespace greyd
