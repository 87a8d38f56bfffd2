// Opens and closes the ports that the cluster assigns to keyspaces, and reports this node's
// listeners to the service. A port that cannot be opened is tried again.
#ifndef GREY_PLUGINS_API_ETCD_PORTS_ASSIGNED_PORTS_H_
#define GREY_PLUGINS_API_ETCD_PORTS_ASSIGNED_PORTS_H_

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "grey/glue/server.h"
#include "grey/kv_keyspace_ports.h"
#include "member_directory.h"
#include "ports/listen_host.h"

namespace grey::etcd {

// On loop 0.
class AssignedPorts final : private KvKeyspacePortObserver, private Task {
 public:
  // Returns a server that does not listen yet.
  using MakeServer = std::function<std::unique_ptr<Server>(const std::string& keyspace,
                                                           const std::string& address)>;
  // Gets one address of each keyspace that the node serves. A configured one takes precedence.
  using Changed = std::function<void(const KeyspaceAddresses&)>;

  // The node already listens on the `configured` addresses. The ports are opened on the host of
  // the default keyspace's, after all plugins have started and taken their own.
  AssignedPorts(Host* host, KvKeyspacePorts* service, KeyspaceAddresses configured,
                MakeServer make_server, Changed changed);

  // Ends all changes, and returns the servers that the caller must stop before it destroys this.
  std::vector<Server*> freeze();

 private:
  struct Port {
    uint16_t number = 0;
    std::unique_ptr<Server> server;
    std::optional<std::string> error = {};  // of the last attempt; "": it listens
  };
  // A server whose port is closed, and whose clients may finish their requests.
  struct Closing {
    std::unique_ptr<Server> server;
    uint64_t stop_ns = 0;  // UINT64_MAX once it is stopping
  };

  void ports_changed(const KvKeyspacePort* ports, uint32_t count) noexcept override;
  void run() noexcept override;
  void run_soon();
  void close_unwanted();
  void open(const std::string& keyspace, Port* port);
  void stop_closing();
  void report();

  Host* const host_;
  Loop* const loop_;
  KvKeyspacePorts* const service_;
  const KeyspaceAddresses configured_;
  const MakeServer make_server_;
  const Changed changed_;
  ListenHost listen_host_;
  std::map<std::string, uint16_t> wanted_;  // by keyspace, except those that are configured alike
  std::map<std::string, Port> ports_;       // by keyspace
  std::list<Closing> closing_;
  Ref<Timer> timer_;  // null after freeze()
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_PORTS_ASSIGNED_PORTS_H_
