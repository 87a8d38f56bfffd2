// The HTTP API as a plugin: what all sessions share.
#ifndef GREY_PLUGINS_API_HTTP_HTTP_API_H_
#define GREY_PLUGINS_API_HTTP_HTTP_API_H_

#include <memory>
#include <string>
#include <vector>

#include "grey/api.h"
#include "grey/glue/plugin.h"
#include "grey/glue/server.h"
#include "member_hosts.h"
#include "session.h"

namespace grey::http {

class HttpApi final : public PluginBase {
 public:
  explicit HttpApi(Host* host);

  Status start(ErrorText* error) noexcept override;
  void drain(Completion* done) noexcept override;
  void stop(Completion* done) noexcept override;

 private:
  class Face final : public InterfaceOf<ClientApi> {
   public:
    using InterfaceOf::InterfaceOf;
    const char* address() noexcept override { return text.c_str(); }
    std::string text;
  };

  void learn_member_hosts();

  Face face_;
  MemberHosts member_hosts_;
  ApiContext context_;
  SessionLimits limits_;
  std::unique_ptr<RequestMetrics> metrics_;
  Ref<ClientMemory> memory_;
  std::vector<std::shared_ptr<WatchMemory>> watch_memory_;  // by loop
  std::vector<ConnectionReserve> reserves_;                 // by loop
  Server server_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_HTTP_API_H_
