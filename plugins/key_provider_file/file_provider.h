// Reads the master keys from a file or a systemd credential.
#ifndef GREY_KEY_FILE_FILE_PROVIDER_H_
#define GREY_KEY_FILE_FILE_PROVIDER_H_

#include <string>

#include "exposure.h"
#include "grey/glue/key_provider_plugin.h"

namespace grey::key_file {

class FileProvider final : public KeyProviderPlugin {
 public:
  using KeyProviderPlugin::KeyProviderPlugin;
  Status fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept override;

 private:
  void report(const Exposure& exposure);

  std::string logged_problem_;  // periodic checks must not fill the log
};

}  // namespace grey::key_file

#endif  // GREY_KEY_FILE_FILE_PROVIDER_H_
