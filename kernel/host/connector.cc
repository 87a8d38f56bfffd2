#include "host/connector.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "host/loop_ports.h"
#include "host/os_status.h"

namespace greyd {
namespace {

constexpr char kConnectFailed[] = "connecting failed";
constexpr size_t kMaxAnswering = 1024;  // names; a cluster has fewer

}  // namespace

Connector::Connector(LoopThread* loop, uint32_t loop_count, Registry& registry,
                     const StreamOptions& options, AnsweringAddresses& answering,
                     grey::ConnectDone* done)
    : PendingCall(loop, registry),
      loop_count_(loop_count),
      options_(options),
      answering_(answering),
      done_(done) {}

Connector::~Connector() = default;

void Connector::start(const char* address, uint64_t timeout_ns, Resolver& resolver) {
  timeout_ = grey::Ref<grey::Timer>::adopt(loop()->make_timer(this));
  const uint64_t now = loop()->now_ns();
  deadline_ns_ = timeout_ns < ~now ? now + timeout_ns : ~uint64_t{0};
  timeout_->arm(deadline_ns_);
  looking_up_ = true;
  name_ = address;
  look_up(address, resolver);
}

void Connector::on_addresses(const grey::Result<Addresses>& addresses) {
  looking_up_ = false;
  if (!done_) {  // timed out meanwhile
    delete this;
  } else if (!addresses.ok()) {
    fail(addresses.status());
  } else {
    addresses_ = addresses.value();
    if (const auto known = answering_.find(name_); known != answering_.end()) {
      const auto found = std::find_if(addresses_.begin(), addresses_.end(), [&](const auto& one) {
        return to_text(one) == to_text(known->second);
      });
      answered_before_ = found != addresses_.end();
      if (answered_before_) std::rotate(addresses_.begin(), found, found + 1);
    }
    try_next();
  }
}

void Connector::try_next() {
  while (next_ < addresses_.size()) {
    const SocketAddress address = to_socket_address(addresses_[next_++]);
    const int fd = socket_for_loop(address, loop()->index(), loop_count_);
    if (fd < 0) {
      failed_at(status_of_errno(errno, kConnectFailed));
      continue;
    }
    if (::connect(fd, address.get(), address.size) == 0) {
      succeed(fd);
      return;
    }
    if (errno == EINPROGRESS) {
      watch_ = std::make_unique<FdWatch>(loop()->reactor(), fd, static_cast<FdTarget*>(this));
      watch_->arm_write();
      share_time();
      return;
    }
    failed_at(status_of_errno(errno, kConnectFailed));
    ::close(fd);
  }
  fail(error_);
}

void Connector::failed_at(grey::Status status) {
  const bool refused = status.code == grey::StatusCode::refused;
  if (answered_before_ && next_ == 1) {
    answering_.erase(name_);
    if (refused) next_ = addresses_.size();
  }
  // One that refuses may be a stale address: the others may tell more.
  if (error_.ok() || !refused) error_ = status;
}

// A name may have addresses that swallow packets (IPv6 without a route) before one that answers.
void Connector::share_time() {
  const uint64_t now = loop()->now_ns();
  const uint64_t left = deadline_ns_ > now ? deadline_ns_ - now : 0;
  timeout_->arm(now + left / (addresses_.size() - next_ + 1));
}

void Connector::on_writable() noexcept {
  int error = 0;
  socklen_t size = sizeof(error);
  if (::getsockopt(watch_->fd(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error == 0) {
    succeed(watch_->release());
    return;
  }
  failed_at(status_of_errno(error, kConnectFailed));
  watch_.reset();
  try_next();
}

void Connector::succeed(int fd) {
  if (addresses_.size() > 1) {
    if (answering_.size() >= kMaxAnswering) answering_.clear();
    answering_[name_] = addresses_[next_ - 1];
  }
  LoopThread* const on_loop = loop();
  grey::ConnectDone* const done = done_;
  const StreamOptions options = options_;
  delete this;
  done->connected(grey::ok_status(), SocketStream::adopt(on_loop, fd, options).detach());
}

void Connector::fail(grey::Status status) {
  grey::ConnectDone* const done = std::exchange(done_, nullptr);
  timeout_ = {};
  watch_.reset();
  if (!looking_up_) delete this;
  done->connected(status, nullptr);
}

void Connector::run() noexcept {
  const grey::Status late = grey::make_status(grey::StatusCode::timed_out, "connection timed out");
  watch_.reset();
  if (looking_up_) {
    return fail(grey::make_status(grey::StatusCode::timed_out, "the DNS lookup timed out"));
  }
  failed_at(late);
  try_next();
}

}  // namespace greyd
