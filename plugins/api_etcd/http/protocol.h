// One version of HTTP on a connection.
#ifndef GREY_PLUGINS_API_ETCD_HTTP_PROTOCOL_H_
#define GREY_PLUGINS_API_ETCD_HTTP_PROTOCOL_H_

#include <cstdint>
#include <memory>
#include <string_view>

#include "http/client.h"

namespace grey::etcd {

// On the connection's loop.
class Protocol {
 public:
  virtual ~Protocol() = default;

  virtual void received(std::string_view bytes) = 0;
  // Writes what the client's window allows. Returns false once the connection should be closed.
  virtual bool flush() = 0;
  virtual void tick() = 0;
  // Ends the streams, and the connection after the last response.
  virtual void drain() = 0;
  // The client sends nothing more. Returns whether it still waits for a response.
  virtual bool input_ended() = 0;

  virtual bool is_idle() const = 0;
};

// The client outlives them.
std::unique_ptr<Protocol> make_http1(Client* client);
std::unique_ptr<Protocol> make_http2(Client* client);

inline constexpr uint32_t kMaxHeaderBytes = 16 << 10;
// The Allow header of a response with status 405.
inline constexpr char kPageMethods[] = "GET, HEAD, OPTIONS";
// Of one write to the socket.
inline constexpr uint64_t kWriteBytes = 256 << 10;

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_HTTP_PROTOCOL_H_
