#include "grey/version.h"
#include "http_api.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kServesAdminApi,
     .name = "http",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "The HTTP/1.1 API for clients and for greyctl",
     .kind = "api",
     .provides = {"grey.api/1"},
     .needs = {"grey.transport/1", "grey.kv/1"},
     .options = {
         {.name = "max_connections",
          .type = "integer",
          .default_text = "30000",
          .allowed = "1..1000000",
          .documentation =
              "Maximum client connections, including watches. At the limit, a new connection "
              "evicts the longest-idle connection on its event loop. If none is idle, it may send "
              "one health check, lease keep-alive or administration request; others get 429."},
         {.name = "max_pipelined",
          .type = "integer",
          .default_text = "128",
          .allowed = "1..10000",
          .documentation = "Maximum requests in flight per connection; further requests wait."},
         {.name = "buffer_limit",
          .type = "size",
          .allowed = "64MiB..1TiB",
          .documentation =
              "What HTTP adds to the memory for clients' requests and responses, which all "
              "protocols share; watches get another half. At the limit, large requests wait. "
              "Default: an eighth of runtime.memory, up to 512MiB."},
         {.name = "request_timeout",
          .type = "duration",
          .default_text = "30s",
          .allowed = "100ms..1h",
          .documentation = "Timeout for receiving a complete request; slower clients get 408."},
         {.name = "idle_timeout",
          .type = "duration",
          .default_text = "5m",
          .allowed = "1s..24h",
          .documentation = "How long an idle connection stays open."},
         {.name = "hosts",
          .type = "list public",
          .documentation =
              "Allowed host names of this node or its load balancer; others get 421. Same-origin "
              "web pages on these hosts may use the API. IP addresses and localhost are always "
              "allowed. Empty: allow any name, but web pages only on the members' advertised "
              "names."},
         {.name = "console",
          .type = "boolean",
          .default_text = "true",
          .documentation = "Serve the web console at /ui."},
         {.name = "plus_is_space",
          .type = "boolean",
          .default_text = "false",
          .documentation =
              "Decode + in a query as a space, as HTML forms and many URL libraries encode it; a "
              "plus sign is then %2B. Paths are not affected. Use the same value on all nodes."},
     }});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::http::HttpApi(host);
}
