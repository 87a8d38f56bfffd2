// One connection to one endpoint, plain or TLS, whose every step ends at a deadline.
#ifndef GREY_CLI_LINK_H_
#define GREY_CLI_LINK_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "endpoint.h"
#include "tls/session.h"

namespace greyctl {

// Not thread-safe. After any error it is of no further use, but for reading what the other side has
// sent before.
class Link {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  using Error = boost::system::error_code;

  // `identity` may be null for a plain endpoint. After a stop request, every step times out.
  Link(const Endpoint& endpoint, std::shared_ptr<const TlsIdentity> identity,
       std::stop_token stop = {});

  // Name lookup, connecting and the TLS handshake. An empty string, or what went wrong.
  std::string open(Deadline deadline);
  // Whether there was somebody to connect to.
  bool is_connected() const { return is_connected_; }

  Error write(std::string_view bytes, Deadline deadline);
  // At least one byte, or an error: asio::error::eof at the end, asio::error::timed_out.
  size_t read(char* into, size_t size, Deadline deadline, Error* error);

  // Whether the other side has shown a certificate.
  bool has_met_tls() const { return tls_ && tls_->has_met_server(); }
  // See TlsSession::awaits_reload().
  bool awaits_reload() const { return tls_ && tls_->awaits_reload(); }

  // See TlsSession::is_refusal.
  bool is_refusal(const Error& error) const { return tls_ && tls_->is_refusal(error); }
  // What TLS has to say about an error, or an empty string.
  std::string explain(const Error& error) const { return tls_ ? tls_->explain(error) : ""; }

 private:
  Error connect(const std::vector<boost::asio::ip::tcp::endpoint>& targets, Deadline deadline);
  std::string shake_hands(Deadline deadline);
  template <typename Start>
  Error run(Deadline deadline, Start start);

  const Endpoint endpoint_;
  const std::stop_token stop_;
  boost::asio::io_context context_;
  boost::asio::ip::tcp::socket socket_;
  bool is_connected_ = false;
  std::unique_ptr<TlsSession> tls_;  // Null for a plain endpoint.
  std::optional<boost::asio::ssl::stream<boost::asio::ip::tcp::socket&>> secure_;
};

// Whether the port of this plain endpoint speaks TLS. Connects to it anew.
bool speaks_tls(Endpoint endpoint, Link::Deadline deadline);

}  // namespace greyctl

#endif  // GREY_CLI_LINK_H_
