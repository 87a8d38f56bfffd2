#include "bench/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace grey::bench {
namespace {

bool would_block(int error) {
  return error == EAGAIN || error == EWOULDBLOCK || error == EINTR;
}

// As a system call tells it.
ssize_t result_of(SSL* ssl, int result) {
  if (result > 0) return result;
  const int error = SSL_get_error(ssl, result);
  if (error == SSL_ERROR_ZERO_RETURN) return 0;
  errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : ECONNRESET;
  return -1;
}

}  // namespace

Connection::~Connection() {
  close();
}

bool Connection::open(const Endpoint& endpoint, int epoll_fd, uint64_t tag) {
  close();
  tls_ = endpoint.tls;
  const auto* address = reinterpret_cast<const sockaddr*>(&endpoint.address);
  fd_ = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd_ < 0) return false;
  const int on = 1;
  setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  epoll_fd_ = epoll_fd;
  tag_ = tag;
  // Connected at once or not, finish_connecting() follows where there is more to do.
  const bool connected = connect(fd_, address, endpoint.address_size) == 0 && !tls_;
  if (!connected && !tls_ && errno != EINPROGRESS) {
    close();
    return false;
  }
  state_ = connected ? State::kOpen : State::kConnecting;
  watch(connected ? EPOLLIN : EPOLLOUT);
  return true;
}

bool Connection::finish_connecting() {
  int error = 0;
  socklen_t size = sizeof error;
  if (getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0) return false;
  if (tls_ && !ssl_) {
    ssl_.reset(SSL_new(tls_));
    SSL_set_mode(ssl_.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_set_read_ahead(ssl_.get(), 1);  // one system call per record instead of two
    SSL_set_fd(ssl_.get(), fd_);
  }
  if (tls_) {
    const int result = SSL_connect(ssl_.get());
    const int wants = SSL_get_error(ssl_.get(), result);
    if (wants == SSL_ERROR_WANT_READ || wants == SSL_ERROR_WANT_WRITE) {
      watch(wants == SSL_ERROR_WANT_READ ? EPOLLIN : EPOLLOUT);
      return true;
    }
    if (result != 1) return false;
  }
  state_ = State::kOpen;
  watch(EPOLLIN);
  return true;
}

ssize_t Connection::send_some(const char* data, size_t size) {
  if (!ssl_) return send(fd_, data, size, MSG_NOSIGNAL);
  return result_of(ssl_.get(), SSL_write(ssl_.get(), data, static_cast<int>(size)));
}

ssize_t Connection::receive_some(char* buffer, size_t size) {
  if (!ssl_) return recv(fd_, buffer, size, 0);
  return result_of(ssl_.get(), SSL_read(ssl_.get(), buffer, static_cast<int>(size)));
}

void Connection::close() {
  ssl_.reset();
  if (fd_ >= 0) ::close(fd_);
  fd_ = -1;
  watched_ = 0;
  state_ = State::kClosed;
  under_way_.clear();
  outgoing_.clear();
  sent_ = 0;
  kept_.clear();
  received_ = {};
  parser_ = ResponseParser();
}

bool Connection::flush() {
  while (sent_ < outgoing_.size()) {
    const ssize_t count = send_some(outgoing_.data() + sent_, outgoing_.size() - sent_);
    if (count < 0) {
      if (!would_block(errno)) return false;
      watch(EPOLLIN | EPOLLOUT);
      return true;
    }
    sent_ += static_cast<size_t>(count);
  }
  outgoing_.clear();
  sent_ = 0;
  watch(EPOLLIN);
  return true;
}

Connection::Received Connection::receive(char* buffer, size_t size) {
  const ssize_t count = receive_some(buffer, size);
  if (count == 0) return Received::kEnd;
  if (count < 0) return would_block(errno) ? Received::kNothing : Received::kError;
  if (kept_.empty()) {
    received_ = std::string_view(buffer, static_cast<size_t>(count));
  } else {
    kept_.append(buffer, static_cast<size_t>(count));
    received_ = kept_;
  }
  while (ssl_ && SSL_has_pending(ssl_.get()) != 0) {  // epoll does not report what was read ahead
    if (kept_.empty()) kept_ = received_;
    const ssize_t more = receive_some(buffer, size);
    if (more > 0) kept_.append(buffer, static_cast<size_t>(more));
    received_ = kept_;
    if (more <= 0) break;
  }
  return Received::kBytes;
}

ResponseParser::Progress Connection::next_response() {
  const ResponseParser::Step step = parser_.advance(received_);
  received_.remove_prefix(step.consumed);
  if (step.progress == ResponseParser::Progress::kNeedMore) {
    kept_ = std::string(received_);
    received_ = {};
  }
  return step.progress;
}

void Connection::watch(uint32_t events) {
  if (events == watched_) return;
  epoll_event event{};
  event.events = events;
  event.data.u64 = tag_;
  epoll_ctl(epoll_fd_, watched_ == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, fd_, &event);
  watched_ = events;
}

}  // namespace grey::bench
