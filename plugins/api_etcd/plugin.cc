#include "etcd_api.h"
#include "grey/version.h"

GREY_PLUGIN_DESCRIPTOR(
    {.name = "etcd",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "Serves etcd v3 clients over gRPC and the JSON gateway",
     .kind = "api",
     .provides = {"grey.api/1"},
     .needs = {"grey.transport/1", "grey.kv/1"},
     .options = {
         {.name = "address",
          .type = "address",
          .default_text = "0.0.0.0:2379",
          .documentation =
              "Listen address of the keyspace default, which is created on first use."},
         {.name = "keyspaces",
          .type = "list",
          .allowed = "NAME=HOST:PORT; chars=a-z 0-9 - _ .; max=63; also=default:address",
          .documentation = "Listen addresses of further keyspaces, each as NAME=HOST:PORT. greyctl "
                           "etcd keyspace create --port needs no entry here, and no restart."},
         {.name = "max_connections",
          .type = "integer",
          .default_text = "10000",
          .allowed = "1..1000000",
          .documentation = "Maximum client connections of each address. At the limit, a new "
                           "connection evicts an idle one, or is closed."},
         {.name = "max_streams",
          .type = "integer",
          .default_text = "1000",
          .allowed = "1..100000",
          .documentation = "Maximum concurrent calls on one connection. gRPC clients queue further "
                           "ones."},
         {.name = "max_request_size",
          .type = "size",
          .default_text = "4MiB",
          .allowed = "1KiB..12MiB",
          .documentation = "Maximum size of a request message. A value must also fit "
                           "limits.value."},
         {.name = "max_txn_ops",
          .type = "integer",
          .default_text = "128",
          .allowed = "1..1024",
          .documentation = "Maximum compares, and operations in each branch, of a transaction."},
         {.name = "progress_interval",
          .type = "duration",
          .default_text = "5s",
          .allowed = "1s..1h",
          .documentation = "How often a watch with progress_notify is notified while it has no "
                           "events."},
         {.name = "reported_version",
          .type = "text",
          .default_text = "3.5.26",
          .documentation = "The etcd release that /version and Status report, as "
                           "MAJOR.MINOR.PATCH. It does not change the API."},
         {.name = "buffer_limit",
          .type = "size",
          .allowed = "64MiB..1TiB",
          .documentation =
              "What the etcd API adds to the memory for clients' requests and responses, which "
              "all protocols share. Default: an eighth of runtime.memory, up to 512MiB."},
     }});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::etcd::EtcdApi(host);
}
