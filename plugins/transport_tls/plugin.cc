#include "grey/version.h"
#include "tls_transport.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kRequiresTls | grey::kReportsReloads,
     .name = "tls",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "TLS for peer and client connections, configured in security.tls",
     .kind = "transport",
     .provides = {"grey.transport/1"}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::tls::TlsTransport(host);
}
