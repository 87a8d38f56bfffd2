#include "grey/version.h"
#include "memory_storage.h"

GREY_PLUGIN_DESCRIPTOR({.name = "memory",
                        .version = GREY_RELEASE_VERSION,
                        .license = "Apache-2.0",
                        .summary = "In-memory ordered maps; not persistent",
                        .kind = "storage",
                        .provides = {"grey.storage/1"}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::memory::MemoryStorage(host);
}
