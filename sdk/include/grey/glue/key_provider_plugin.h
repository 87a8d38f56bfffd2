// The base class of key providers. Compiled into the plugin; not part of the ABI.
#ifndef GREY_GLUE_KEY_PROVIDER_PLUGIN_H_
#define GREY_GLUE_KEY_PROVIDER_PLUGIN_H_

#include "grey/glue/plugin.h"
#include "grey/key_provider.h"

namespace grey {

class KeyProviderPlugin : public PluginBase {
 public:
  explicit KeyProviderPlugin(Host* host) : PluginBase(host), provider_(this) {
    expose(KeyProvider::kInterfaceId, &provider_);
  }

  Status start(ErrorText*) noexcept override { return ok_status(); }
  void stop(Completion* done) noexcept override { done->complete(ok_status()); }

  // See KeyProvider::fetch_keys().
  virtual Status fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept = 0;

 private:
  class Provider final : public InterfaceOf<KeyProvider> {
   public:
    explicit Provider(KeyProviderPlugin* plugin) : InterfaceOf(plugin), plugin_(plugin) {}
    Status fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept override {
      return plugin_->fetch_keys(receiver, error);
    }

   private:
    KeyProviderPlugin* plugin_;
  };

  Provider provider_;
};

}  // namespace grey

#endif  // GREY_GLUE_KEY_PROVIDER_PLUGIN_H_
