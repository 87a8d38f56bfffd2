#include "exporter.h"
#include "grey/version.h"

GREY_PLUGIN_DESCRIPTOR({.flags = grey::kOwnsThreads | grey::kOwnsIo,
                        .name = "prometheus",
                        .version = GREY_RELEASE_VERSION,
                        .license = "Apache-2.0",
                        .summary = "Serves the metrics to Prometheus at /metrics",
                        .kind = "metrics",
                        .provides = {"grey.metrics/1"},
                        .needs = {"grey.transport/1"}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::prometheus::Exporter(host);
}
