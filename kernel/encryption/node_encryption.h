#ifndef GREY_KERNEL_ENCRYPTION_NODE_ENCRYPTION_H_
#define GREY_KERNEL_ENCRYPTION_NODE_ENCRYPTION_H_

#include <memory>
#include <vector>

#include "config/config.h"
#include "daemon/plugin_host.h"
#include "encryption/key_manager.h"
#include "grey/glue/ref.h"
#include "host/system_clock.h"
#include "host/system_random.h"
#include "plugin/registry.h"

namespace greyd {

// Runs the configured key provider, and owns the keys. It exists before the event loops and the
// other plugins, and must outlive them. Main thread.
class NodeEncryption {
 public:
  // All arguments are borrowed. The provider reports problems to `notices`, which may be null.
  NodeEncryption(const Config& config, const std::vector<PluginFile>& plugins, LogSink& log_sink,
                 grey::Notices* notices = nullptr);
  ~NodeEncryption();
  NodeEncryption(const NodeEncryption&) = delete;
  NodeEncryption& operator=(const NodeEncryption&) = delete;

  // Starts the provider, if one is configured, and fetches the master keys. Call once. Blocking.
  KeyError fetch();
  // The same, and checks that the data directory can be opened. Writes nothing.
  KeyError fetch_and_check();

  // Null before fetch(), and without a provider.
  KeyManager* keys() const { return keys_.get(); }

 private:
  KeyError start_provider(const PluginFile& file);

  const Config& config_;
  const PluginFile* const provider_file_;
  const ConfigValues config_values_;
  NamedLog log_;
  SystemClock clock_;
  SystemRandom random_;
  NodeServices services_;
  std::unique_ptr<PluginHost> host_;
  grey::Ref<grey::Plugin> plugin_;
  bool started_ = false;
  std::unique_ptr<KeyManager> keys_;
};

// An error if the data directory is encrypted and `config` has no key provider. Blocking.
std::vector<ConfigError> encryption_conflicts(const Config& config);

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_NODE_ENCRYPTION_H_
