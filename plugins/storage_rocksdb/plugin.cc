#include "grey/common/startup_check.h"
#include "grey/version.h"
#include "rocks_storage.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kOwnsThreads | grey::kOwnsIo | grey::kSupportsStartupCheck,
     .name = "rocksdb",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "RocksDB without its own write-ahead log",
     .kind = "storage",
     .provides = {"grey.storage/1", "grey.maintenance/1", "grey.salvage/1",
                  "grey.storage_encryption/1"},
     .options = {
         {.name = "block_cache",
          .type = "size",
          .allowed = "1MiB..1TiB",
          .documentation = "Memory for blocks read from disk, shared by all shards. "
                           "Default: a third of runtime.memory."},
         {.name = "write_buffer",
          .type = "size",
          .allowed = "1MiB..4GiB",
          .documentation = "Size of one memtable; up to write_buffers of them are held. "
                           "Default: 1/16 of runtime.memory, from 4MiB to 64MiB; above four "
                           "event loops, up to 16MiB per loop and 256MiB."},
         {.name = "write_buffers",
          .type = "integer",
          .default_text = "4",
          .allowed = "2..64",
          .documentation = "Memtables that may await a flush before writes are throttled."},
         {.name = "background_jobs",
          .type = "integer",
          .allowed = "1..64",
          .documentation = "Threads for flushes and compactions. "
                           "Default: 2, plus one per four event loops, up to 16."},
         {.name = "compaction_rate",
          .type = "size",
          .default_text = "32MiB",
          .allowed = "1MiB..1TiB",
          .documentation = "Base compaction write rate per second; rises with the backlog."},
         {.name = "compression",
          .type = "enum",
          .default_text = "lz4",
          .allowed = "none|lz4|zstd",
          .documentation = "Compression of data blocks; level 0 is never compressed."},
         {.name = "bloom_bits",
          .type = "integer",
          .default_text = "10",
          .allowed = "0..32",
          .documentation =
              "Bloom filter bits per key, to speed up reads of missing keys; 0 disables."},
         {.name = "max_open_files",
          .type = "integer",
          .allowed = "64..1000000",
          .documentation = "Maximum open table files, capped at one eighth of the file descriptor "
                           "limit. A table can take up to three descriptors. "
                           "Default: one per MiB of runtime.memory, from 4096 to 32768."},
     }});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::rocks::RocksStorage(host);
}
