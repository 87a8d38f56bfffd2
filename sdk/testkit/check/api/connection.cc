#include "connection.h"

#include <netdb.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <tuple>

#include "grey/glue/address.h"

namespace grey::testkit::api {

Connection::Connection(const std::string& address, uint64_t timeout_ms) {
  std::string host = host_of(address);
  if (host == "0.0.0.0") host = "127.0.0.1";
  if (host == "::") host = "::1";
  const std::string port = address.substr(address.rfind(':') + 1);
  addrinfo wanted{}, *found = nullptr;
  wanted.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.c_str(), port.c_str(), &wanted, &found) != 0) return;
  fd_ = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval timeout{static_cast<time_t>(timeout_ms / 1000), 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    ::setsockopt(fd_, SOL_SOCKET, option, &timeout, sizeof(timeout));
  }
  std::ignore = ::connect(fd_, found->ai_addr, found->ai_addrlen);  // a later send reports it
  ::freeaddrinfo(found);
}

Connection::~Connection() {
  SSL_free(tls_);
  if (fd_ >= 0) ::close(fd_);
}

bool Connection::start_tls(const std::string& files) {
  std::signal(SIGPIPE, SIG_IGN);  // OpenSSL does not pass MSG_NOSIGNAL
  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  tls_ = SSL_new(context);
  SSL_CTX_free(context);
  return tls_ && SSL_use_certificate_chain_file(tls_, (files + ".crt").c_str()) == 1 &&
         SSL_use_PrivateKey_file(tls_, (files + ".key").c_str(), SSL_FILETYPE_PEM) == 1 &&
         SSL_set_fd(tls_, fd_) == 1 && SSL_connect(tls_) == 1;
}

void Connection::send(std::string_view bytes) {
  if (tls_) {
    SSL_write(tls_, bytes.data(), static_cast<int>(bytes.size()));
  } else {
    (void)::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
}

void Connection::upload(std::string_view bytes) {
  bytes.remove_prefix(uploaded_);
  const ssize_t count = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  if (count > 0) uploaded_ += static_cast<size_t>(count);
}

const std::string& Connection::received() {
  return receive(MSG_DONTWAIT);
}

const std::string& Connection::receive_until_closed() {
  return receive(0);
}

const std::string& Connection::receive(int flags) {
  constexpr size_t kMaxBytes = 16 << 20;
  char buffer[16 << 10];
  while (received_.size() < kMaxBytes) {
    const ssize_t count = ::recv(fd_, buffer, sizeof(buffer), flags);
    if (count <= 0) break;
    received_.append(buffer, static_cast<size_t>(count));
  }
  return received_;
}

bool Connection::is_closed() const {
  pollfd event{fd_, POLLRDHUP, 0};
  return fd_ < 0 || ::poll(&event, 1, 0) == 1;
}

uint16_t Connection::local_port() const {
  sockaddr_in6 own{};  // the port has the same offset in sockaddr_in
  socklen_t size = sizeof(own);
  (void)::getsockname(fd_, reinterpret_cast<sockaddr*>(&own), &size);
  return ntohs(own.sin6_port);
}

}  // namespace grey::testkit::api
