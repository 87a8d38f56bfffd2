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
  void report_exposure(const std::string& problem);

  std::vector<std::string> command_;
  std::string exposure_;  // as last reported
};

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_COMMAND_PROVIDER_H_
