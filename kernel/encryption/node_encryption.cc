#include "encryption/node_encryption.h"

#include <filesystem>
#include <string>

#include "grey/glue/plugin.h"
#include "host/no_signals.h"
#include "plugin/blame.h"
#include "plugin/composition.h"
#include "plugin/descriptor_check.h"
#include "plugin/library.h"

namespace greyd {

NodeEncryption::NodeEncryption(const Config& config, const std::vector<PluginFile>& plugins,
                               LogSink& log_sink, grey::Notices* notices)
    : config_(config),
      provider_file_(find_key_provider(plugins)),
      config_values_(values_of(config)),
      log_(log_sink, "greyd") {
  services_.clock = &clock_;
  services_.random = &random_;
  services_.log_sink = &log_sink;
  services_.notices = notices;
  services_.config = &config_values_;
  services_.interface_of = [](const char*) -> grey::Object* { return nullptr; };
}

NodeEncryption::~NodeEncryption() {
  const auto ignore = [](grey::Status) {};
  if (started_) plugin_->drain(grey::completion(ignore));
  if (plugin_) plugin_->stop(grey::completion(ignore));
}

KeyError NodeEncryption::fetch() {
  if (!provider_file_) return {};
  if (KeyError error = start_provider(*provider_file_)) {
    error.message =
        std::string("key provider \"") + provider_file_->descriptor.name + "\": " + error.message;
    return error;
  }
  return keys_->fetch();
}

KeyError NodeEncryption::fetch_and_check() {
  if (KeyError error = fetch()) return error;
  return keys_ ? keys_->check() : KeyError{};
}

KeyError NodeEncryption::start_provider(const PluginFile& file) {
  const NoSignals no_signals;  // for threads that the provider starts
  const std::string name = file.descriptor.name;
  std::string error;
  const PluginEntry entry = load_plugin(file, &error);
  if (!entry) return {KeyError::Cause::transient, error};
  note_plugin_code(name, reinterpret_cast<const void*>(entry));
  const auto given = config_.plugins.options.find(name);
  const PluginOptions* options = given == config_.plugins.options.end() ? nullptr : &given->second;
  host_ = std::make_unique<PluginHost>(services_, name,
                                       values_of(option_specs(file.descriptor), options));
  plugin_ = create_plugin(entry, host_.get(), &error);
  if (!plugin_) return {KeyError::Cause::transient, error};
  grey::ErrorText text = grey::empty_error_text();
  const grey::Status status = plugin_->start(&text);
  text.text[sizeof(text.text) - 1] = '\0';
  started_ = status.ok();
  if (!started_) {
    const bool bad_options = status.code == grey::StatusCode::invalid_argument;
    return {bad_options ? KeyError::Cause::configuration : KeyError::Cause::transient,
            text.text[0] != '\0' ? std::string(text.text) : grey::describe(status)};
  }
  auto* provider = static_cast<grey::KeyProvider*>(
      provided_by(file, plugin_.get(), grey::KeyProvider::kInterfaceId));
  if (!provider) {
    return {KeyError::Cause::configuration,
            std::string("its descriptor declares ") + grey::KeyProvider::kInterfaceId +
                ", but query() does not return it: expose() it in the constructor"};
  }
  // Rotations must write to the locked directory, even if a symbolic link to it changes.
  std::error_code unresolved;
  const std::string resolved = std::filesystem::weakly_canonical(config_.node.data_dir, unresolved);
  keys_ = std::make_unique<KeyManager>(KeyManagerParts{
      unresolved ? config_.node.data_dir : resolved, name, provider, &clock_, &log_});
  return {};
}

std::vector<ConfigError> encryption_conflicts(const Config& config) {
  if (!config.security.encryption.key_provider.empty()) return {};
  const KeyError error = read_stored_ring(config.node.data_dir, {}).error;
  if (!error) return {};
  return {config.source.error_at("node.data_dir", error.message)};
}

}  // namespace greyd
