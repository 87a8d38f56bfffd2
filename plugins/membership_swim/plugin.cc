#include "grey/version.h"
#include "swim_membership.h"

GREY_PLUGIN_DESCRIPTOR(
    {.name = "swim",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "Failure detection: SWIM gossip over UDP with the Lifeguard extensions",
     .kind = "membership",
     .provides = {"grey.membership/1", "grey.membership.keys/1"},
     .options = {{.name = "probe_interval",
                  .type = "duration",
                  .default_text = "500ms",
                  .allowed = "50ms..60s",
                  .documentation = "Time between probes. Use the same value on all nodes."},
                 {.name = "probe_timeout",
                  .type = "duration",
                  .default_text = "200ms",
                  .allowed = "10ms..30s",
                  .documentation = "Wait before probing indirectly; must be below probe_interval."},
                 {.name = "indirect_probes",
                  .type = "integer",
                  .default_text = "3",
                  .allowed = "0..16",
                  .documentation = "Members asked to probe indirectly."},
                 {.name = "suspicion_multiplier",
                  .type = "integer",
                  .default_text = "4",
                  .allowed = "1..32",
                  .documentation = "Minimum probe intervals before a suspect is declared dead; "
                                   "scaled by log10(members) above 10 members."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::swim::SwimMembership(host);
}
