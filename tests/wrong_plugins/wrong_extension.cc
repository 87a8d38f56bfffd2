// A change feed with the fault that its option names.
#include <stdexcept>
#include <string>
#include <vector>

#include "grey/glue/change_feed.h"

namespace {

class WrongExtension final : public grey::ChangeFeedPlugin {
 public:
  using ChangeFeedPlugin::ChangeFeedPlugin;

 private:
  bool has(std::string_view fault) { return fault == host()->config()->text("fault"); }

  void on_start() override {
    ChangeFeedPlugin::on_start();
    if (has("expects-access")) poll();
  }

  void poll() {
    get("settings", [this](const grey::KvResponse& response) {
      if (response.code == grey::KvCode{grey::kKvForbidden}) throw std::runtime_error("denied");
      after(100, [this] { poll(); });
    });
  }

  std::string deliver(const std::vector<grey::KeyChange>& changes) override {
    for (const grey::KeyChange& change : changes) {
      const bool parses = has("expects-numbers") && change.type == grey::KeyChange::Type::put;
      if (parses && std::stoi(change.value) < 0) return "negative";
    }
    return "";
  }
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.name = "wrong",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "A faulty extension",
                        .kind = "extension",
                        .needs = {"grey.kv/1"},
                        .options = {{.name = "fault", .type = "text", .default_text = "none"}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new WrongExtension(host, grey_plugin_descriptor.name);
}
