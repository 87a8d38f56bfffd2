// A protocol in which everything is answered with "yes", and the same with one thing wrong at a
// time.
#include <algorithm>
#include <cstdlib>
#include <string>

#include "grey/api.h"
#include "grey/glue/server.h"

namespace {

class Client final : public grey::ServerSession {
 public:
  Client(grey::Stream* stream, const std::string& fault) : ServerSession(stream), fault_(fault) {}

  void received(grey::ByteView bytes) override {
    const auto is_strange = [](uint8_t byte) { return byte >= 0x80; };
    if (fault_ == "crashes" && std::any_of(bytes.data, bytes.data + bytes.size, is_strange)) {
      std::abort();
    }
    if (fault_ != "is-mute") (void)write("yes");
  }
  void drain() override {
    if (fault_ != "waits-for-idlers") close();
  }

 private:
  const std::string& fault_;
};

class WrongApi final : public grey::PluginBase {
 public:
  explicit WrongApi(grey::Host* host) : PluginBase(host), face_(this) {
    expose(grey::ClientApi::kInterfaceId, &face_);
    if (const char* fault = host->config()->text("fault")) fault_ = fault;
  }
  grey::Status start(grey::ErrorText* error) noexcept override {
    const std::string address = host()->config()->text("network.api_addr");
    face_.text = fault_ == "lies-about-address" ? "127.0.0.1:1" : address;
    return server_.listen("api", address, error);
  }
  void drain(grey::Completion* done) noexcept override { server_.drain(done); }
  void stop(grey::Completion* done) noexcept override { server_.stop(done); }

 private:
  struct Face final : grey::InterfaceOf<grey::ClientApi> {
    using InterfaceOf::InterfaceOf;
    const char* address() noexcept override { return text.c_str(); }
    std::string text;
  };

  std::string fault_;
  Face face_;
  grey::Server server_{
      host(), [this](grey::Stream* stream) { return std::make_shared<Client>(stream, fault_); }};
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.name = "wrong",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "For the tests of greyd-plugin-check",
                        .kind = "api",
                        .provides = {"grey.api/1"},
                        .needs = {"grey.transport/1"},
                        .options = {{.name = "fault",
                                     .type = "text",
                                     .documentation = "Fault to inject. None by default."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new WrongApi(host);
}
