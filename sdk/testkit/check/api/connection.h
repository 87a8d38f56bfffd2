// A client connection to the temporary greyd.
#ifndef GREY_TESTKIT_CHECK_API_CONNECTION_H_
#define GREY_TESTKIT_CHECK_API_CONNECTION_H_

#include <openssl/types.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace grey::testkit::api {

// A connection that could not be opened behaves like one that the server has closed.
class Connection {
 public:
  // `timeout_ms` applies to each call that blocks.
  Connection(const std::string& address, uint64_t timeout_ms);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Performs a handshake with the certificate FILES.crt and FILES.key. Only send() encrypts.
  bool start_tls(const std::string& files);

  void send(std::string_view bytes);
  // Sends more of `bytes`, which must be the same in each call, without blocking.
  void upload(std::string_view bytes);

  // Everything that has arrived so far. Only these two methods read.
  const std::string& received();
  const std::string& receive_until_closed();

  bool is_closed() const;
  uint16_t local_port() const;

 private:
  const std::string& receive(int flags);

  int fd_ = -1;
  SSL* tls_ = nullptr;
  size_t uploaded_ = 0;
  std::string received_;
};

}  // namespace grey::testkit::api

#endif  // GREY_TESTKIT_CHECK_API_CONNECTION_H_
