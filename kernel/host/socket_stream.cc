#include "host/socket_stream.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <cstring>
#include <utility>

#include "host/os_status.h"
#include "host/socket_address.h"
#include "host/system_clock.h"

namespace greyd {
namespace {

// One stream reads at most so many buffers before others have their turn.
constexpr int kReadsPerTurn = 4;
constexpr int kPriorityReadsPerIteration = 256;
constexpr uint64_t kBulkBytes = 64 << 10;
constexpr char kBroken[] = "connection lost";

std::string address_of_peer(int fd) {
  SocketAddress address;
  address.size = sizeof(address.storage);
  if (::getpeername(fd, address.get(), &address.size) != 0) return "";
  return to_text(to_net_address(address));
}

grey::Status ended() {
  return grey::make_status(grey::StatusCode::closed, "connection closed");
}

}  // namespace

class SocketStream::TimeoutTask final : public grey::Task {
 public:
  explicit TimeoutTask(SocketStream* stream) : stream_(stream) {}
  void run() noexcept override { stream_->on_timeout(); }

 private:
  SocketStream* const stream_;
};

grey::Ref<SocketStream> SocketStream::adopt(LoopThread* loop, int fd, const StreamOptions& options,
                                            ConnectionPlace place) {
  return grey::Ref<SocketStream>::adopt(new SocketStream(loop, fd, options, std::move(place)));
}

SocketStream::SocketStream(LoopThread* loop, int fd, const StreamOptions& options,
                           ConnectionPlace place)
    : loop_(loop),
      options_(options),
      remote_address_(address_of_peer(fd)),
      place_(std::move(place)),
      watch_(std::make_unique<FdWatch>(loop->reactor(), fd, static_cast<FdTarget*>(this))) {
  // The end of the turn gathers what belongs together; waiting for more would only delay it.
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  // A client that vanishes with a quiet stream would otherwise keep its watches forever.
  const int idle_s = 60;
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
}

SocketStream::~SocketStream() = default;

void SocketStream::set_handler(grey::StreamHandler* handler) noexcept {
  loop_->assert_usable_here();
  assert(!handler_);
  if (state_ == State::closed) return;
  handler_ = handler;
  if (!reading_paused_) watch_->arm_read();
}

grey::Status SocketStream::write(grey::ByteView bytes) noexcept {
  loop_->assert_usable_here();
  if (state_ != State::open || send_error_ != 0) return ended();
  queue_.append_copy(bytes);
  return after_queueing();
}

grey::Status SocketStream::write_buffer(const grey::BufferRef* buffer) noexcept {
  loop_->assert_usable_here();
  if (state_ != State::open || send_error_ != 0) return ended();
  queue_.append_buffer(*buffer);
  return after_queueing();
}

grey::Status SocketStream::after_queueing() {
  schedule_flush();
  if (queue_.bytes() <= options_.high_water_bytes) return grey::ok_status();
  busy_level_ = queue_.bytes();
  return grey::make_status(grey::StatusCode::busy, "the peer is reading too slowly");
}

void SocketStream::schedule_flush() {
  if (waiting_writable_ || std::exchange(flush_scheduled_, true)) return;
  take_hold();  // until it is sent
  loop_->outbox().add(this);
}

void SocketStream::send() noexcept {
  flush_scheduled_ = false;
  flush();
  drop_hold();
}

bool SocketStream::is_bulk() const noexcept {
  return queue_.bytes() > kBulkBytes && !priority_.is_high;
}

uint32_t SocketStream::offer(int* fd, iovec* parts, uint32_t most) noexcept {
  const bool may_send = (state_ == State::open || state_ == State::closing) && send_error_ == 0;
  if (!may_send || queue_.empty()) return 0;
  *fd = watch_->fd();
  return queue_.parts(parts, most);
}

void SocketStream::sent(int result) noexcept {
  flush_scheduled_ = false;
  if (state_ == State::open || state_ == State::closing) {
    if (result > 0) queue_.consume(static_cast<uint64_t>(result));
    const bool failed = result < 0 && result != -EAGAIN && result != -EINTR;
    if (failed || queue_.empty()) {
      flushed(failed ? -result : 0, true);
    } else {
      flush();
    }
  }
  drop_hold();
}

void SocketStream::on_writable() noexcept {
  const Hold hold(this);
  waiting_writable_ = false;
  is_bulk() ? schedule_flush() : flush();
}

void SocketStream::flush() {
  if (state_ != State::open && state_ != State::closing) return;
  const uint64_t before = queue_.bytes();
  const int error = send_error_ != 0 ? 0 : queue_.send_to(watch_->fd());
  flushed(error, queue_.bytes() < before);
}

void SocketStream::flushed(int error, bool progress) {
  if (error != 0) {
    send_failed(error);
    return;
  }
  if (!queue_.empty()) {
    waiting_writable_ = true;
    watch_->arm_write();
    if (state_ == State::closing && progress) start_timeout(options_.close_timeout_ns);
  } else if (state_ == State::closing) {
    all_sent();
    return;
  }
  tell_writable();
}

void SocketStream::tell_writable() {
  if (busy_level_ == 0 || queue_.bytes() >= busy_level_ / 2) return;
  busy_level_ = 0;
  if (state_ == State::open && handler_) handler_->on_writable(this);
}

// What the other side sent before it broke the connection may still be unread: it is delivered
// first, and then reading ends the stream.
void SocketStream::send_failed(int error) {
  send_error_ = error;
  queue_.clear();
  busy_level_ = 0;
  const bool broken = error == EPIPE || error == ECONNRESET;
  if (!broken || state_ != State::open || reading_paused_ || !handler_) {
    finish(status_of_errno(error, kBroken));
    return;
  }
  watch_->arm_read();
}

void SocketStream::on_readable() noexcept {
  const Hold hold(this);
  // What is held back comes first, in a task of its own.
  if (wants_data() && !held_back_) read_some(Next::read_more);
}

// Another stream's handler may have paused this one since.
void SocketStream::on_received(const uint8_t* data, int result, uint32_t room) noexcept {
  const Hold hold(this);
  if (!wants_data()) {
    const auto size = static_cast<size_t>(std::max(result, 0));
    held_back_ = {result, std::string(reinterpret_cast<const char*>(data), size)};
    return;
  }
  read_some(take(data, result, room));
}

void SocketStream::run() noexcept {
  if (held_back_ && wants_data()) {
    const HeldBack held = *std::exchange(held_back_, std::nullopt);
    read_some(take(reinterpret_cast<const uint8_t*>(held.data.data()), held.result, SIZE_MAX));
  }
  drop_hold();
}

void SocketStream::read_some(Next next) {
  const int reads = priority_.is_high ? kPriorityReadsPerIteration : kReadsPerTurn;
  for (int i = 0; i < reads && next == Next::read_more; ++i) {
    const ssize_t count =
        ::recv(watch_->fd(), loop_->read_buffer(), LoopThread::kReadBufferSize, MSG_DONTWAIT);
    next = take(loop_->read_buffer(), count < 0 ? -errno : count, LoopThread::kReadBufferSize);
    if (next == Next::read_more && !priority_.is_high &&
        monotonic_now_ns() - loop_->now_ns() > LoopMeter::kClientTimeNs) {
      break;
    }
  }
  if (next != Next::nothing) watch_->arm_read();
}

// `room` was offered to the call, `result` is what it returned, or minus errno. What arrives while
// closing is thrown away.
SocketStream::Next SocketStream::take(const uint8_t* data, ssize_t result, size_t room) {
  if (result == -EINTR) return Next::read_more;
  if (result == -EAGAIN) return Next::wait;
  if (result < 0) {
    finish(status_of_errno(static_cast<int>(-result), kBroken));
    return Next::nothing;
  }
  if (result == 0) {
    other_side_ended();
    return Next::nothing;
  }
  const auto count = static_cast<size_t>(result);
  if (state_ == State::open) handler_->on_data(this, {data, count});
  if (state_ == State::closed || !wants_data()) return Next::nothing;
  return count < room ? Next::wait : Next::read_more;
}

void SocketStream::other_side_ended() {
  // It may have closed its sending half only. Then what is queued, and what the handler has still
  // to say, is sent; if nobody is there any more, sending fails.
  if (state_ == State::closing) {
    peer_ended_ = true;
    return;
  }
  if (state_ == State::open && send_error_ == 0) {
    if (std::exchange(peer_ended_, true)) return;  // the handler has been told, and goes on
    if (handler_->on_end(this) || state_ != State::open) return;
  }
  if (state_ == State::open && send_error_ == 0) send_error_ = queue_.send_to(watch_->fd());
  finish(send_error_ == 0 ? ended() : status_of_errno(send_error_, kBroken));
}

void SocketStream::pause_reading() noexcept {
  loop_->assert_usable_here();
  reading_paused_ = true;
}

void SocketStream::resume_reading() noexcept {
  loop_->assert_usable_here();
  reading_paused_ = false;
  if (held_back_) {
    take_hold();
    loop_->post(this);
    return;
  }
  if (state_ == State::open && handler_) watch_->arm_read();
}

void SocketStream::close() noexcept {
  loop_->assert_usable_here();
  if (state_ != State::open) return;
  state_ = State::closing;
  // Nobody wants to hear it any more.
  if (held_back_ && held_back_->result == 0) peer_ended_ = true;
  held_back_.reset();
  start_timeout(options_.close_timeout_ns);
  watch_->arm_read();
  schedule_flush();
}

void SocketStream::all_sent() {
  ::shutdown(watch_->fd(), SHUT_WR);
  if (peer_ended_) {
    finish(ended());
    return;
  }
  state_ = State::lingering;
  start_timeout(options_.linger_timeout_ns);
}

void SocketStream::start_timeout(uint64_t after_ns) {
  if (!timeout_) {
    timeout_task_ = std::make_unique<TimeoutTask>(this);
    timeout_ = grey::Ref<grey::Timer>::adopt(loop_->make_timer(timeout_task_.get()));
  }
  timeout_->arm(loop_->now_ns() + after_ns);
}

void SocketStream::on_timeout() {
  const Hold hold(this);
  finish(state_ == State::lingering ? ended()
                                    : grey::make_status(grey::StatusCode::timed_out,
                                                        "timed out sending the remaining data"));
}

void SocketStream::finish(grey::Status status) {
  grey::StreamHandler* handler = handler_;
  shut();
  if (handler) handler->on_closed(this, status);
}

void SocketStream::shut() {
  state_ = State::closed;
  handler_ = nullptr;
  watch_.reset();
  place_.reset();
  queue_.clear();
  held_back_.reset();
  timeout_ = {};
}

void SocketStream::abort() noexcept {
  loop_->assert_usable_here();
  shut();
}

grey::Object* SocketStream::query(const char* interface_id) noexcept {
  if (std::strcmp(interface_id, grey::StreamBuffering::kInterfaceId) == 0) {
    retain();
    return &buffering_;
  }
  if (std::strcmp(interface_id, grey::StreamPriority::kInterfaceId) == 0) {
    retain();
    return &priority_;
  }
  if (std::strcmp(interface_id, grey::StreamEndpoint::kInterfaceId) != 0)
    return LoopObject::query(interface_id);
  retain();
  return &endpoint_;
}

const char* SocketStream::Endpoint::local_address() noexcept {
  text = stream->watch_ ? bound_address(stream->watch_->fd()) : "";
  return text.c_str();
}

void SocketStream::Buffering::limit_unsent(uint32_t bytes) noexcept {
  if (!stream->watch_) return;
  ::setsockopt(stream->watch_->fd(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof(bytes));
}

}  // namespace greyd
