#include "grey/common/startup_check.h"
#include "grey/version.h"
#include "lmdb_storage.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kOwnsThreads | grey::kOwnsIo | grey::kSupportsStartupCheck,
     .name = "lmdb",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "LMDB: one memory-mapped file with a write buffer",
     .kind = "storage",
     .provides = {"grey.storage/1"},
     .options = {
         {.name = "write_buffer",
          .type = "size",
          .allowed = "1MiB..256MiB",
          .documentation = "Data buffered in memory before a flush. During a flush, a second "
                           "buffer and the dirty pages can each use the same amount again. "
                           "Default: 1/16 of runtime.memory, from 4MiB to 64MiB."},
         {.name = "view_timeout",
          .type = "duration",
          .default_text = "15m",
          .allowed = "1s..24h",
          .documentation = "How long an idle snapshot transfer may prevent the reuse of old pages "
                           "before it is aborted and restarted."},
     }});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::lmdb::LmdbStorage(host);
}
