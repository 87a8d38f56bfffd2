// The host on which assigned ports are opened. Listening on a name would resolve it on the event
// loop, so this resolves it in advance.
#ifndef GREY_PLUGINS_API_ETCD_PORTS_LISTEN_HOST_H_
#define GREY_PLUGINS_API_ETCD_PORTS_LISTEN_HOST_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "grey/glue/server.h"

namespace grey::etcd {

// On loop 0.
class ListenHost {
 public:
  // It takes the host of `address`. `resolved` runs after a successful lookup.
  ListenHost(Host* host, const std::string& address, std::function<void()> resolved);

  // With the host as it is configured, which clients may need to verify a certificate.
  std::string address_of(uint16_t port) const { return name_ + ':' + std::to_string(port); }

  // False during the first lookup, which this starts.
  bool prepare();
  // Returns why the server cannot listen, or "".
  std::string listen(Server* server, uint16_t port);

 private:
  struct Lookup;
  struct Result {
    bool is_pending = false;
    std::vector<std::string> hosts;  // numeric, IPv6 in brackets
    std::string error;
    std::function<void()> resolved;
  };

  Host* const host_;
  const std::string name_;
  const std::shared_ptr<Result> result_ = std::make_shared<Result>();
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_PORTS_LISTEN_HOST_H_
