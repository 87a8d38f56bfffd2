// Runs a program that prints the master keys.
#ifndef GREY_KEY_COMMAND_COMMAND_PROVIDER_H_
#define GREY_KEY_COMMAND_COMMAND_PROVIDER_H_

#include <string>
#include <vector>

#include "grey/glue/key_provider_plugin.h"

namespace grey::key_command {

class CommandProvider final : public KeyProviderPlugin {
 public:
  using KeyProviderPlugin::KeyProviderPlugin;
  Status start(ErrorText* error) noexcept override;
  Status fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept override;

 private:
  std::vector<std::string> command_;
};

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_COMMAND_PROVIDER_H_
