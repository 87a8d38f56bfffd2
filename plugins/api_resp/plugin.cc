#include "grey/version.h"
#include "resp_api.h"

GREY_PLUGIN_DESCRIPTOR(
    {.name = "resp",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "Serves Redis clients: strings, transactions, Lua scripts and pub/sub",
     .kind = "api",
     .provides = {"grey.api/1"},
     .needs = {"grey.transport/1", "grey.kv/1"},
     .options = {
         {.name = "address",
          .type = "address",
          .default_text = "0.0.0.0:6379",
          .documentation = "Listen address for Redis clients."},
         {.name = "max_connections",
          .type = "integer",
          .default_text = "10000",
          .allowed = "1..1000000",
          .documentation =
              "Maximum client connections. At the limit, a new connection evicts the longest-idle "
              "connection on its event loop, or is refused if none is idle."},
         {.name = "buffer_limit",
          .type = "size",
          .allowed = "64MiB..1TiB",
          .documentation =
              "What the Redis port adds to the memory for clients' requests and responses, which "
              "all protocols share. At the limit, large commands wait. "
              "Default: an eighth of runtime.memory, up to 512MiB."},
         {.name = "pipeline_order",
          .type = "enum",
          .default_text = "strict",
          .allowed = "strict|per_key",
          .documentation = "With strict, a connection's commands take effect in the order sent. "
                           "With per_key, only those on the same key do, which is faster for bulk "
                           "loads."},
         {.name = "cross_shard_pipelines",
          .type = "boolean",
          .default_text = "true",
          .documentation = "Let more than 16 pipelined writes share a cross-shard transaction. "
                           "Bulk loads are faster, but a shard that loses its quorum can keep "
                           "their keys in other shards locked."},
         {.name = "pipeline_limit",
          .type = "size",
          .default_text = "64MiB",
          .allowed = "1MiB..1TiB",
          .documentation = "Commands that a client may send ahead while it reads no replies. "
                           "Beyond that it gets an error and is disconnected."},
         {.name = "subscriber_limit",
          .type = "size",
          .default_text = "32MiB",
          .allowed = "64KiB..1TiB",
          .documentation = "Unread messages at which a subscriber is disconnected."},
         {.name = "notify_keyspace_events",
          .type = "text public",
          .documentation =
              "Keyspace notifications to send, as Redis flags: K (keyspace channels) or E "
              "(keyevent channels), with $ (set), g (del), x (expired) or A (all three). For "
              "example, KEA. Default: none."},
         {.name = "allow_flush",
          .type = "boolean",
          .default_text = "false",
          .documentation = "Allow FLUSHALL, and FLUSHDB in database 0. Both also delete the keys "
                           "of HTTP clients."},
         {.name = "scripting",
          .type = "boolean",
          .default_text = "true",
          .documentation = "Allow Lua scripts."},
         {.name = "script_timeout",
          .type = "duration",
          .default_text = "1s",
          .allowed = "10ms..1m",
          .documentation = "Running time after which a script fails without writing anything."},
         {.name = "script_memory",
          .type = "size",
          .default_text = "64MiB",
          .allowed = "1MiB..1GiB",
          .documentation = "Memory beyond which a script fails without writing anything."},
         {.name = "slowlog_threshold",
          .type = "duration",
          .default_text = "100ms",
          .documentation = "Commands that take longer from receipt to reply appear in SLOWLOG."},
     }});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::resp::RespApi(host);
}
