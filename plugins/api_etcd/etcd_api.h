// The plugin: the endpoints of the keyspaces that the node serves, and their configured listeners.
#ifndef GREY_PLUGINS_API_ETCD_ETCD_API_H_
#define GREY_PLUGINS_API_ETCD_ETCD_API_H_

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "calls/shared_events.h"
#include "endpoint.h"
#include "grey/api.h"
#include "grey/glue/plugin.h"
#include "grey/glue/server.h"
#include "grey/memory_account.h"
#include "member_directory.h"
#include "ports/assigned_ports.h"

namespace grey::etcd {

class EtcdApi final : public PluginBase {
 public:
  explicit EtcdApi(Host* host);

  Status start(ErrorText* error) noexcept override;
  void drain(Completion* done) noexcept override;
  void stop(Completion* done) noexcept override;

 private:
  struct Face final : InterfaceOf<ClientApi> {
    using InterfaceOf::InterfaceOf;
    const char* address() noexcept override { return text.c_str(); }
    std::string text;
  };

  Endpoint* endpoint_of(const std::string& keyspace, const std::string& address);
  std::unique_ptr<Server> make_server(const std::string& keyspace, const std::string& address);
  Status listen(const std::string& keyspace, const std::string& address, ErrorText* error);
  void for_all_servers(void (Server::*step)(Completion*), Completion* done);

  Face face_{this};
  Ref<ClientMemory> memory_;
  // These three are by loop.
  std::deque<SharedEvents> shared_events_;
  std::vector<std::shared_ptr<ListAdmission>> lists_;
  std::vector<std::shared_ptr<LoopTotals>> totals_;
  std::optional<MemberDirectory> members_;
  // By keyspace. One stays when its port is closed, so that its term cannot fall.
  std::map<std::string, std::unique_ptr<Endpoint>> endpoints_;
  std::vector<std::unique_ptr<Server>> configured_servers_;
  std::optional<AssignedPorts> assigned_ports_;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_ETCD_API_H_
