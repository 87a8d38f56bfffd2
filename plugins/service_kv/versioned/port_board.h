// Passes the keyspaces' ports to this node's client API, and its listeners to the cluster's status.
#ifndef GREY_SERVICE_KV_VERSIONED_PORT_BOARD_H_
#define GREY_SERVICE_KV_VERSIONED_PORT_BOARD_H_

#include "grey/glue/plugin.h"
#include "grey/kv_keyspace_ports.h"
#include "versioned/keyspace_ports.h"

namespace grey::kv {

// On loop 0. It lives as long as the plugin.
class PortBoard final : public InterfaceOf<KvKeyspacePorts> {
 public:
  PortBoard(Object* plugin, Host* host) : InterfaceOf(plugin), host_(host) {}

  void set_ports(KeyspacePorts ports);

  void set_observer(KvKeyspacePortObserver* observer) noexcept override;
  void report(const KvKeyspaceListener* listeners, uint32_t count) noexcept override;

 private:
  void notify() const;

  Host* const host_;
  KeyspacePorts ports_;
  KvKeyspacePortObserver* observer_ = nullptr;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_PORT_BOARD_H_
