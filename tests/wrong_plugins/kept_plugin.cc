#include "kept_storage.h"

GREY_PLUGIN_DESCRIPTOR(
    {.name = "kept",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "For the tests of greyd-plugin-check",
     .kind = "storage",
     .provides = {"grey.storage/1"},
     .options = {{.name = "fault",
                  .type = "text",
                  .documentation = "Fault to inject; see kept_storage.cc. None by default."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::kept::KeptStorage(host);
}
