// The host names that this node and its connected members advertise. The operator chose them, so a
// web page under one of them is not an attacker's page whose name was rebound to this node.
#ifndef GREY_PLUGINS_API_HTTP_MEMBER_HOSTS_H_
#define GREY_PLUGINS_API_HTTP_MEMBER_HOSTS_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "grey/common/striped_mutex.h"
#include "grey/peers.h"

namespace grey::http {

class MemberHosts final : public PeerObserver {
 public:
  // `address` is HOST:PORT. Any thread.
  void set_own_address(std::string_view address);
  // Ignores case and a final dot. Any thread.
  bool contains(std::string_view name) const;

  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t /*number*/) noexcept override {}

 private:
  void set(uint32_t number, std::string_view address);

  mutable StripedMutex mutex_;
  std::map<uint32_t, std::string> names_;  // by member number; 0 is this node
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_MEMBER_HOSTS_H_
