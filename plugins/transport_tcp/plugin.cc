#include "grey/version.h"
#include "tcp_transport.h"

GREY_PLUGIN_DESCRIPTOR({.flags = grey::kSendsPlaintext,
                        .name = "tcp",
                        .version = GREY_RELEASE_VERSION,
                        .license = "Apache-2.0",
                        .summary = "Plain TCP streams between nodes and from clients",
                        .kind = "transport",
                        .provides = {"grey.transport/1"}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::tcp::TcpTransport(host);
}
