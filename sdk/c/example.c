/* A plugin in plain C: shows one gauge, and says so. `greyctl plugin inspect` and greyd take it like any
 * other. Build it with:
 *   cc -fPIC -shared -fvisibility=hidden example.c -o example.so */
#include "grey/c/grey.h"

#include <string.h>

static struct grey_host *host;
static struct grey_instrument *gauge;

static const struct grey_status ok = {GREY_STATUS_CODE_OK, 0, ""};

/* --- What it provides: grey.metrics/1. */

static struct grey_object *find(const char *interface_id);

/* There is one of everything, as long as the process lives, so nothing has to be counted. */
static struct grey_object *exporter_query(struct grey_metrics_exporter *self, const char *interface_id) {
  (void)self;
  return find(interface_id);
}
static void exporter_keep(struct grey_metrics_exporter *self) {
  (void)self;
}
static const char *exporter_address(struct grey_metrics_exporter *self) {
  (void)self;
  return ""; /* nowhere: it shows its gauge through the others */
}
static const struct grey_metrics_exporter_functions exporter_functions = {
    .query = exporter_query,
    .retain = exporter_keep,
    .release = exporter_keep,
    .address = exporter_address,
};
static struct grey_metrics_exporter exporter = {&exporter_functions};

/* --- The plugin itself. */

static struct grey_object *plugin_query(struct grey_plugin *self, const char *interface_id) {
  (void)self;
  return find(interface_id);
}
static void plugin_keep(struct grey_plugin *self) {
  (void)self;
}
static struct grey_status plugin_start(struct grey_plugin *self, struct grey_error_text *error) {
  (void)self;
  (void)error;
  struct grey_meter *meter = host->functions->meter(host);
  gauge = meter->functions->instrument(meter, GREY_METRIC_KIND_GAUGE, "grey_example_answer",
                                       "Example gauge of a C plugin.", "", NULL, 0);
  struct grey_config_view *config = host->functions->config(host);
  gauge->functions->set(gauge, (double)config->functions->integer(config, "answer", 42));
  static const char hello[] = "hello from C";
  struct grey_log *log = host->functions->log(host);
  log->functions->write(log, GREY_LOG_LEVEL_INFO,
                        (struct grey_byte_view){(const uint8_t *)hello, sizeof(hello) - 1});
  return ok;
}
static void plugin_drain(struct grey_plugin *self, struct grey_completion *done) {
  (void)self;
  done->functions->complete(done, ok);
}
static void plugin_stop(struct grey_plugin *self, struct grey_completion *done) {
  (void)self;
  if (gauge) gauge->functions->release(gauge);
  done->functions->complete(done, ok);
}
static const struct grey_plugin_functions plugin_functions = {
    .query = plugin_query,
    .retain = plugin_keep,
    .release = plugin_keep,
    .start = plugin_start,
    .drain = plugin_drain,
    .stop = plugin_stop,
};
static struct grey_plugin plugin = {&plugin_functions};

static struct grey_object *find(const char *interface_id) {
  if (strcmp(interface_id, GREY_PLUGIN_ID) == 0) return (struct grey_object *)&plugin;
  if (strcmp(interface_id, GREY_METRICS_EXPORTER_ID) == 0) return (struct grey_object *)&exporter;
  return NULL;
}

const struct grey_plugin_descriptor grey_plugin_descriptor = {
    GREY_DESCRIPTOR_HEAD,
    .name = "example",
    .version = "1.0.0",
    .license = "Apache-2.0",
    .summary = "Example plugin in C",
    .kind = "metrics",
    .provides = {GREY_METRICS_EXPORTER_ID},
    .option_count = 1,
    .options = {{.name = "answer",
                 .type = "integer",
                 .default_text = "42",
                 .allowed = "0..1000",
                 .documentation = "Value of the gauge."}},
};

struct grey_plugin *grey_plugin_create(struct grey_host *own_host, struct grey_error_text *error) {
  (void)error;
  host = own_host;
  return &plugin;
}
