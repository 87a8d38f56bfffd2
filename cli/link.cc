#include "link.h"

#include <sys/socket.h>

#include <boost/asio/write.hpp>
#include <vector>

#include "resolve.h"

namespace greyctl {
namespace {

namespace asio = boost::asio;

}  // namespace

Link::Link(const Endpoint& endpoint, std::shared_ptr<const TlsIdentity> identity,
           std::stop_token stop)
    : endpoint_(endpoint), stop_(std::move(stop)), socket_(context_) {
  if (!endpoint.tls) return;
  tls_ = std::make_unique<TlsSession>(endpoint, std::move(identity));
  secure_.emplace(socket_, tls_->context());
  tls_->name_host(secure_->native_handle());
}

std::string Link::open(Deadline deadline) {
  const Resolution resolution = resolve(endpoint_.host, deadline);
  if (resolution.addresses.empty()) return resolution.error;
  std::vector<asio::ip::tcp::endpoint> targets;
  for (const std::string& address : resolution.addresses) {
    Error bad;
    const auto parsed = asio::ip::make_address(address, bad);
    if (!bad) targets.emplace_back(parsed, endpoint_.port);
  }
  const Error error = connect(targets, deadline);
  if (error) {
    return error == asio::error::timed_out ? "connection timed out" : error.message();
  }
  is_connected_ = true;
  Error ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  return secure_ ? shake_hands(deadline) : "";
}

// A name may have addresses that swallow packets before one that answers, so each gets its share of
// the time.
Link::Error Link::connect(const std::vector<asio::ip::tcp::endpoint>& targets, Deadline deadline) {
  Error error;
  for (size_t i = 0; i < targets.size(); ++i) {
    const auto now = std::chrono::steady_clock::now();
    const auto share = (deadline - now) / static_cast<int>(targets.size() - i);
    Error ignored;
    socket_.close(ignored);
    // Asio's own sockets would be inherited by the commands that greyctl runs.
    const int fd = ::socket(targets[i].protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) socket_.assign(targets[i].protocol(), fd, ignored);
    error = run(now + share, [&](auto done) { socket_.async_connect(targets[i], done); });
    if (!error) break;
  }
  return error;
}

std::string Link::shake_hands(Deadline deadline) {
  const Error error = run(
      deadline, [&](auto done) { secure_->async_handshake(asio::ssl::stream_base::client, done); });
  if (!error) return "";
  const std::string why = explain(error);
  return why.empty() ? "the TLS handshake failed: " + error.message() : why;
}

Link::Error Link::write(std::string_view bytes, Deadline deadline) {
  const auto buffer = asio::buffer(bytes.data(), bytes.size());
  return run(deadline, [&](auto done) {
    const auto written = [done](Error result, size_t) { done(result); };
    if (secure_) {
      asio::async_write(*secure_, buffer, written);
    } else {
      asio::async_write(socket_, buffer, written);
    }
  });
}

size_t Link::read(char* into, size_t size, Deadline deadline, Error* error) {
  size_t count = 0;
  *error = run(deadline, [&](auto done) {
    const auto received = [&count, done](Error result, size_t bytes) {
      count = bytes;
      done(result);
    };
    if (secure_) {
      secure_->async_read_some(asio::buffer(into, size), received);
    } else {
      socket_.async_read_some(asio::buffer(into, size), received);
    }
  });
  return count;
}

// Runs one asynchronous operation to its end or until the deadline.
template <typename Start>
Link::Error Link::run(Deadline deadline, Start start) {
  std::optional<Error> result;
  start([&result](Error error) { result = error; });
  context_.restart();
  {
    const std::stop_callback interrupt(stop_, [this] { context_.stop(); });
    context_.run_until(deadline);
  }
  if (result) return *result;
  Error ignored;
  socket_.close(ignored);
  context_.restart();
  context_.run();  // The operation ends now, cancelled; its handler refers to this frame.
  return asio::error::timed_out;
}

bool speaks_tls(Endpoint endpoint, Link::Deadline deadline) {
  endpoint.tls = true;
  Link link(endpoint, std::make_shared<const TlsIdentity>());
  (void)link.open(deadline);
  return link.has_met_tls();
}

}  // namespace greyctl
