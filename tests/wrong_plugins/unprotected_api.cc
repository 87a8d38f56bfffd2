// The API template's GET and SET without its protections. It passes no credentials, acknowledges a
// write before its result, ignores max_connections, and reports memory but never limits it.
#include <string>

#include "grey/api.h"
#include "grey/glue/api_plugin.h"

namespace {

class Client final : public grey::ServerSession {
 public:
  Client(grey::Stream* stream, grey::ApiContext* context)
      : ServerSession(stream),
        context_(context),
        memory_(grey::Ref<grey::ConnectionMemory>::adopt(context->budgets->open_account(loop()))) {}

  void received(grey::ByteView bytes) override {
    input_.append(grey::text_of(bytes));
    for (size_t end = input_.find('\n'); end != std::string::npos; end = input_.find('\n')) {
      run(input_.substr(0, end));
      input_.erase(0, end + 1);
    }
    report();
  }
  void check_time(uint64_t) override { report(); }
  void refuse() override {}

 private:
  void run(const std::string& line) {
    if (!line.starts_with("GET")) (void)write("OK\n");
    if (context_->host->config()->boolean("bypass_service", false)) return;
    if (line.starts_with("SET")) context_->calls.put(loop(), "key", line, [](const auto&) {});
    if (!line.starts_with("GET")) return;
    context_->calls.get(loop(), "key", [this, self = shared_from_this()](const auto& response) {
      (void)write(grey::text_of(response.value));
    });
  }
  void report() {
    grey::MemoryUsage usage{};
    usage.struct_size = sizeof(usage);
    usage.bytes = input_.size() + stream()->unsent_bytes();
    memory_->report(&usage);
  }

  grey::ApiContext* const context_;
  const grey::Ref<grey::ConnectionMemory> memory_;
  std::string input_;
};

}  // namespace

GREY_API_SAMPLES({.read = "GET\n", .write = "SET {value}\n", .login = "AUTH {token}\n"});

GREY_PLUGIN_DESCRIPTOR(
    {.name = "unprotected",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "For the tests of greyd-plugin-check",
     .kind = "api",
     .provides = {"grey.api/1"},
     .needs = {"grey.transport/1", "grey.kv/1"},
     .options = {
         {.name = "address", .type = "address", .documentation = "Listen address."},
         {.name = "bypass_service", .type = "boolean", .documentation = "Submit no requests."},
         grey::kMaxConnectionsOption}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::ApiPluginOf<Client>(host, grey_plugin_descriptor.name);
}
