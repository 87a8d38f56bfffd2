#include "file_provider.h"
#include "grey/version.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kOwnsIo,
     .name = "file",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "Reads the master key from a file or a systemd credential",
     .kind = "key_provider",
     .provides = {"grey.key_provider/1"},
     .options = {
         {.name = "path",
          .type = "path",
          .default_text = "master.key",
          .documentation = "The file with the master keys: 64 hexadecimal digits per line, the "
                           "current key first. A name without a slash is a systemd credential."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::key_file::FileProvider(host);
}
