// The port for Redis clients as a plugin.
#ifndef GREY_PLUGINS_API_RESP_RESP_API_H_
#define GREY_PLUGINS_API_RESP_RESP_API_H_

#include <memory>
#include <string>
#include <vector>

#include "context.h"
#include "grey/api.h"
#include "grey/glue/byte_budget.h"
#include "grey/glue/plugin.h"
#include "grey/glue/server.h"

namespace grey::resp {

class RespApi final : public PluginBase {
 public:
  explicit RespApi(Host* host);

  Status start(ErrorText* error) noexcept override;
  void drain(Completion* done) noexcept override;
  void stop(Completion* done) noexcept override;

 private:
  struct Face final : InterfaceOf<ClientApi> {
    using InterfaceOf::InterfaceOf;
    const char* address() noexcept override { return text.c_str(); }
    std::string text;
  };

  Face face_;
  std::unique_ptr<Context> context_;
  Ref<ClientMemory> memory_;
  Server server_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_RESP_API_H_
