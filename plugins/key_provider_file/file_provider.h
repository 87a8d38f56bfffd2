// Reads the master keys from a file or a systemd credential.
#ifndef GREY_KEY_FILE_FILE_PROVIDER_H_
#define GREY_KEY_FILE_FILE_PROVIDER_H_

#include "grey/glue/key_provider_plugin.h"

namespace grey::key_file {

class FileProvider final : public KeyProviderPlugin {
 public:
  using KeyProviderPlugin::KeyProviderPlugin;
  Status fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept override;

 private:
  bool has_warned_ = false;  // periodic checks must not fill the log
};

}  // namespace grey::key_file

#endif  // GREY_KEY_FILE_FILE_PROVIDER_H_
