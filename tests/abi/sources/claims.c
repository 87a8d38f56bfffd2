// A client API in C for the archive, which uses access control, watches, leases and transactions.
// It signs in with a token and watches the key "claim". For each value written there, it creates
// the key of that name under a new lease unless the key exists, and logs the outcome.
#include <string.h>

#include "grey/c/grey.h"

// NOLINTBEGIN(misc-unused-parameters): C11 requires a name for every parameter.

#define CALL(object, method, ...) (object)->functions->method(object, __VA_ARGS__)
#define CALL0(object, method) (object)->functions->method(object)

static const uint64_t kRetryNs = 100000000;

// Everything runs on loop 0, with at most one claim in progress.
static struct {
  struct grey_host* host;
  struct grey_loop* loop;
  struct grey_timer* retry;
  struct grey_kv_caller* caller;
  struct grey_kv_watches* watches;
  struct grey_kv_leases* leases;
  struct grey_kv_transactions* transactions;
  struct grey_kv_watch* watch;
  struct grey_completion* stopped;
  bool claiming;
  uint8_t key[256];
  uint64_t key_size;
} state;

static struct grey_byte_view view_of(const char* text) {
  return (struct grey_byte_view){(const uint8_t*)text, strlen(text)};
}

static void log_text(const char* text) {
  struct grey_log* log = CALL0(state.host, log);
  CALL(log, write, GREY_LOG_LEVEL_INFO, view_of(text));
}

static void finish_stop(void) {
  if (state.caller) {
    CALL0(state.watches, release);
    CALL0(state.leases, release);
    CALL0(state.transactions, release);
    CALL0(state.caller, release);
  }
  CALL(state.stopped, complete, grey_ok_status());
}

static void finish_claim(const char* outcome) {
  log_text(outcome);
  state.claiming = false;
  if (state.watch) CALL0(state.watch, resume);
  if (state.stopped) finish_stop();
}

static void* no_transaction_extension(struct grey_kv_transaction_done* self, const char* id) {
  return NULL;
}
static void transaction_done(struct grey_kv_transaction_done* self,
                             const struct grey_kv_txn_response* response) {
  if (response->code == GREY_KV_CODE_OK) {
    finish_claim(response->held ? "claim: created" : "claim: taken");
  } else {
    finish_claim(response->code == GREY_KV_FORBIDDEN ? "claim: forbidden" : response->message);
  }
}
static const struct grey_kv_transaction_done_functions transaction_functions = {
    .extension = no_transaction_extension, .done = transaction_done};
static struct grey_kv_transaction_done on_transaction = {&transaction_functions};

static void* no_lease_extension(struct grey_kv_lease_done* self, const char* id) {
  return NULL;
}
static void lease_done(struct grey_kv_lease_done* self,
                       const struct grey_kv_lease_response* response) {
  if (response->code != GREY_KV_CODE_OK) {
    finish_claim(response->message);
    return;
  }
  const struct grey_buffer_ref key = {state.key, state.key_size, NULL};
  const struct grey_kv_compare missing = {.kind = GREY_KV_COMPARE_KIND_MISSING, .key = key};
  struct grey_kv_txn_operation put = {.verb = GREY_KV_TXN_VERB_PUT,
                                      .key = key,
                                      .value = {response->owner.data, response->owner.size, NULL}};
  for (size_t i = 0; i < sizeof(put.lease); ++i) put.lease[i] = response->lease[i];
  const struct grey_kv_txn_request request = {.struct_size = sizeof(request),
                                              .compares = &missing,
                                              .compare_count = 1,
                                              .then_operations = &put,
                                              .then_count = 1};
  const struct grey_kv_txn_options options = {.struct_size = sizeof(options), .abort_on_error = 1};
  CALL(state.transactions, submit, state.loop, &request, &options, &on_transaction);
}
static const struct grey_kv_lease_done_functions lease_functions = {.extension = no_lease_extension,
                                                                    .done = lease_done};
static struct grey_kv_lease_done on_lease = {&lease_functions};

static void* no_watcher_extension(struct grey_kv_watcher* self, const char* id) {
  return NULL;
}
static void watch_opened(struct grey_kv_watcher* self) {
  log_text("watch: opened");
}
static bool watch_events(struct grey_kv_watcher* self, const struct grey_kv_event_batch* batch) {
  if (state.claiming) return false;
  const struct grey_kv_event* event = &batch->events[batch->count - 1];
  if (event->type != GREY_KV_EVENT_TYPE_PUT || event->value.size > sizeof(state.key)) return true;
  state.claiming = true;
  state.key_size = event->value.size;
  for (size_t i = 0; i < state.key_size; ++i) state.key[i] = event->value.data[i];
  const struct grey_kv_lease_request grant = {.struct_size = sizeof(grant),
                                              .verb = GREY_KV_LEASE_VERB_GRANT,
                                              .ttl_ms = GREY_MAX_LEASE_TTL_MS};
  CALL(state.leases, submit, state.loop, &grant, &on_lease);
  return true;
}
static void watch_synced(struct grey_kv_watcher* self) {
  log_text("watch: synced");
}
static void close_watch(void) {
  if (state.watch) CALL0(state.watch, release);
  state.watch = NULL;
}
static void watch_ended(struct grey_kv_watcher* self, uint32_t code, const char* message) {
  close_watch();
  CALL(state.retry, arm, CALL0(state.loop, now_ns) + kRetryNs);
}
static const struct grey_kv_watcher_functions watcher_functions = {
    no_watcher_extension, watch_opened, watch_events, watch_synced, watch_ended};
static struct grey_kv_watcher watcher = {&watcher_functions};

static void open_watch(struct grey_task* self) {
  const struct grey_kv_watch_request request = {
      .struct_size = sizeof(request), .flags = GREY_KV_WATCH_INITIAL, .key = view_of("claim")};
  state.watch = CALL(state.watches, open, state.loop, &request, &watcher);
}
static const struct grey_task_functions open_watch_functions = {open_watch};
static struct grey_task open_watch_task = {&open_watch_functions};

static struct grey_status plugin_start(struct grey_plugin* self, struct grey_error_text* error) {
  state.loop = CALL(state.host, loop, 0);
  state.retry = CALL(state.loop, make_timer, &open_watch_task);
  struct grey_object* service = CALL(state.host, interface_of, GREY_KV_SERVICE_ID);
  struct grey_kv_access* access = (void*)CALL(service, query, GREY_KV_ACCESS_ID);
  if (!access) return grey_make_status(GREY_STATUS_CODE_UNSUPPORTED, "no access control", 0);
  struct grey_config_view* config = CALL0(state.host, config);
  const struct grey_kv_credentials credentials = {.struct_size = sizeof(credentials),
                                                  .remote_address = "127.0.0.1:1",
                                                  .has_token = 1,
                                                  .token = view_of(CALL(config, text, "token"))};
  state.caller = CALL(access, sign_in, state.loop, &credentials);
  CALL0(access, release);
  state.watches = (void*)CALL(state.caller, query, GREY_KV_WATCHES_ID);
  state.leases = (void*)CALL(state.caller, query, GREY_KV_LEASES_ID);
  state.transactions = (void*)CALL(state.caller, query, GREY_KV_TRANSACTIONS_ID);
  CALL(state.retry, arm, CALL0(state.loop, now_ns));
  return grey_ok_status();
}
static void plugin_drain(struct grey_plugin* self, struct grey_completion* done) {
  CALL(done, complete, grey_ok_status());
}
static void plugin_stop(struct grey_plugin* self, struct grey_completion* done) {
  close_watch();
  CALL0(state.retry, release);
  state.stopped = done;
  if (!state.claiming) finish_stop();
}
static struct grey_object* plugin_query(struct grey_plugin* self, const char* id) {
  return strcmp(id, GREY_PLUGIN_ID) == 0 ? (struct grey_object*)self : NULL;
}
// The plugin is static, so its references are not counted.
static void plugin_keep(struct grey_plugin* self) {}
static const struct grey_plugin_functions plugin_functions = {
    plugin_query, plugin_keep, plugin_keep, plugin_start, plugin_drain, plugin_stop};
static struct grey_plugin plugin = {&plugin_functions};

const struct grey_plugin_descriptor grey_plugin_descriptor = {
    GREY_DESCRIPTOR_HEAD,
    .name = "old_claims",
    .version = "1.0.0",
    .license = "Apache-2.0",
    .summary = "Creates leased keys on request",
    .kind = "api",
    .needs = {GREY_KV_SERVICE_ID},
    .option_count = 1,
    .options = {{.name = "token",
                 .type = "text",
                 .default_text = "none",
                 .documentation = "The token to sign in with."}},
};

struct grey_plugin* grey_plugin_create(struct grey_host* host, struct grey_error_text* error) {
  state.host = host;
  return &plugin;
}

// NOLINTEND(misc-unused-parameters)
