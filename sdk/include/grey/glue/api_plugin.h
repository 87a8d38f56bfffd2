// A complete API plugin around a protocol's ApiSession: listener, connection limit and shutdown.
#ifndef GREY_GLUE_API_PLUGIN_H_
#define GREY_GLUE_API_PLUGIN_H_

#include <memory>
#include <string>
#include <utility>

#include "grey/api.h"
#include "grey/glue/api_samples.h"
#include "grey/glue/api_session.h"
#include "grey/glue/memory_share.h"
#include "grey/glue/server.h"

namespace grey {

// Options for the descriptor. Their defaults also apply to a plugin that does not list them.
inline constexpr OptionDescriptor kMaxConnectionsOption = {
    .name = "max_connections",
    .type = "integer",
    .default_text = "10000",
    .allowed = "1..1000000",
    .documentation =
        "Maximum client connections. At the limit, a new connection evicts an idle one, or is "
        "refused."};
inline constexpr OptionDescriptor kBufferLimitOption = {
    .name = "buffer_limit",
    .type = "size",
    .allowed = "1MiB..1TiB",
    .documentation =
        "What this API adds to the memory for clients' requests and responses, which all protocols "
        "share. Default: an eighth of runtime.memory, up to 512MiB."};

// Creates a Session(Stream*, ApiContext*) for each connection. The descriptor must provide
// ClientApi, need Transport and KvService, and have the option `address`.
template <typename Session>
class ApiPluginOf : public PluginBase {
 public:
  // `name` is that of the descriptor.
  ApiPluginOf(Host* plugin_host, std::string name)
      : PluginBase(plugin_host), name_(std::move(name)), api_(this) {
    expose(ClientApi::kInterfaceId, &api_);
  }

  Status start(ErrorText* error) noexcept override {
    ConfigView* config = host()->config();
    const char* address = config->text("address");
    if (!address) {
      set_error(error, "plugins.options." + name_ + ".address is not set");
      return make_status(StatusCode::invalid_argument);
    }
    api_.text = address;
    context_ = std::make_unique<ApiContext>(host(), name_);
    if (context_->budgets) {
      context_->budgets->contribute(size_or_share(config, kBufferLimitOption.name, kBufferShare));
    } else {
      log_line(host(), LogLevel::warning,
               "the service has no memory budget, so only the limits per connection apply");
    }
    server_ = std::make_unique<Server>(host(), [context = context_.get()](Stream* stream) {
      return std::make_shared<Session>(stream, context);
    });
    const int64_t fallback = std::stoll(kMaxConnectionsOption.default_text);
    server_->limit(static_cast<uint64_t>(config->integer(kMaxConnectionsOption.name, fallback)));
    return server_->listen("api", api_.text, error);
  }
  void drain(Completion* done) noexcept override {
    server_ ? server_->drain(done) : done->complete(ok_status());
  }
  void stop(Completion* done) noexcept override {
    if (!server_) return done->complete(ok_status());
    server_->stop(completion([this, done](Status) { context_->calls.end(done); }));
  }

 private:
  static constexpr MemoryShare kBufferShare{8, 0, 512 << 20};

  struct Api final : InterfaceOf<ClientApi> {
    using InterfaceOf::InterfaceOf;
    const char* address() noexcept override { return text.c_str(); }
    std::string text;
  };

  const std::string name_;
  Api api_;
  std::unique_ptr<ApiContext> context_;
  std::unique_ptr<Server> server_;
};

}  // namespace grey

#endif  // GREY_GLUE_API_PLUGIN_H_
