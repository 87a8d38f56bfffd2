// An extension that commits the fault which the file DATA_DIR/../NODE_ID.fault names, once.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <string>

#include "grey/glue/extension_plugin.h"

namespace {

// NOLINTNEXTLINE(misc-no-recursion): it is meant to overflow the stack
int recurse(const volatile char* parent) {
  volatile char frame[4096];
  frame[0] = *parent;
  return frame[0] == 0 ? recurse(frame) + frame[0] : 0;
}

class Misbehaving final : public grey::ExtensionPlugin {
 public:
  using ExtensionPlugin::ExtensionPlugin;

 private:
  void on_start() override {
    grey::ConfigView* config = host()->config();
    path_ =
        std::string(config->text("node.data_dir")) + "/../" + config->text("node.id") + ".fault";
    request_activation();
    poll();
  }

  void poll() {
    after(50, [this] { poll(); });
    std::string fault;
    uint32_t loop_index = 0;
    if (!(std::ifstream(path_) >> fault >> loop_index)) return;
    std::remove(path_.c_str());
    if (fault == "throw") throw std::runtime_error("an unexpected value");
    grey::post(host()->loop(loop_index), [this, fault] { commit(fault); });
  }

  void commit(const std::string& fault) {
    void (*volatile nowhere)() = nullptr;
    const volatile char zero = 0;
    while (fault == "deadlock") ::pause();
    if (fault == "call-null") nowhere();  // NOLINT(clang-analyzer-core.CallAndMessage): the fault
    if (fault == "exit") std::exit(0);
    if (fault == "overflow") recurse(&zero);
    if (fault == "sync") sync_until_recovered();
    for (int i = 0; fault == "block-workers" && i < 100; ++i) {
      (void)grey::submit(host()->workers(), [] { ::pause(); });
    }
    if (fault != "bad-metric") return;
    grey::Ref<grey::Instrument>::adopt(
        host()->meter()->instrument(grey::MetricKind::counter, "feed.sent", "", "", nullptr, 0))
        ->add(1);
  }

  // The watchdog's signal cuts one delayed sync short.
  void sync_until_recovered() const {
    while (::access((path_ + ".recovered").c_str(), F_OK) != 0) ::fsync(-1);
  }

  std::string path_;
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.flags = grey::kOwnsIo,
                        .name = "misbehaving",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "For tests",
                        .kind = "extension",
                        .needs = {"grey.kv/1"}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new Misbehaving(host, grey_plugin_descriptor.name);
}
