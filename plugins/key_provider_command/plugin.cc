#include "command_provider.h"
#include "grey/version.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kOwnsIo,
     .name = "command",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "Runs a program that prints the master key",
     .kind = "key_provider",
     .provides = {"grey.key_provider/1"},
     .options = {
         {.name = "command",
          .type = "list",
          .documentation = "The program and its arguments, run without a shell. It prints the "
                           "master keys: 64 hexadecimal digits per line, the current key first."},
         {.name = "environment_file",
          .type = "path",
          .documentation = "A file of NAME=VALUE lines, such as VAULT_ADDR, that is read before "
                           "each run. The program then gets these variables instead of greyd's, "
                           "so it runs alike for the service, checks and offline commands."},
         {.name = "timeout",
          .type = "duration",
          .default_text = "30s",
          .allowed = "100ms..10m",
          .documentation = "The time after which the program and its process group are killed."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::key_command::CommandProvider(host);
}
