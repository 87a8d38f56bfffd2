#include "checks.h"

#include "api/protections.h"
#include "authenticator/authenticator_checks.h"
#include "consensus/suite.h"
#include "extension/extension_checks.h"
#include "key_provider/provider_checks.h"
#include "memberships.h"
#include "servers.h"
#include "transports.h"

namespace grey::testkit {

namespace {

std::vector<Check> storage_checks() {
  return {
      {"reads", "reads return exactly what was written", check_reads},
      {"order", "keys are binary and sort as unsigned bytes", check_order},
      {"batches", "a batch is applied atomically and in order", check_batches},
      {"partitions", "partitions are isolated and must be opened first", check_partitions},
      {"pages", "pages cover a range once, in both directions", check_pages},
      {"heads", "scans can return only keys or value prefixes", check_heads},
      {"views", "a view ignores later writes", check_views},
      {"instants", "a view's position matches its content, even during a write", check_instants},
      {"imports", "an import replaces the partition only at commit", check_imports},
      {"drops", "dropped data never reappears", check_drops},
      {"restarts", "flushed data survives a restart", check_restarts},
      {"crashes", "data reported durable survives an immediate crash", check_crashes},
      {"flushes", "writes during a flush are not reported durable too early", check_flushes},
      {"syncs", "data reported durable was synced to disk", check_syncs},
      {"homes", "all files are in the directory named after the plugin", check_homes},
      {"readers", "greyctl fsck changes nothing", check_readers},
      {"damage", "with corrupt files, start() succeeds or reports an error", check_damage},
      {"corruption", "a read of corrupt data fails, and never skips keys", check_corruption},
      {"limits", "the engine enforces the size limits it reports", check_limits},
      {"queues", "nothing is lost when the worker queue is full", check_queues},
      {"refusals", "a refused batch leaves no data and no position behind", check_refusals},
      {"io-errors", "a write error never leaves part of a batch", check_io_errors},
      {"sizes", "the smaller struct_size of an older SDK is respected", check_sizes},
      {"chance", "random operations match a reference model", check_chance},
      {"kills", "a killed process loses only the latest batches", check_kills},
      {"full-disk", "a full disk rejects writes without corrupting data", check_full_disk},
      {"encryption", "files hold no plaintext, and an unknown key is refused", check_encryption},
  };
}

std::vector<Check> transport_checks() {
  return {
      {"streams", "bytes arrive intact and in order, both ways", check_streams},
      {"pressure", "a slow reader applies backpressure to the writer", check_pressure},
      {"ends", "a close is reported once, with no callbacks after it", check_ends},
      {"connects", "each connect completes once, in time, on its loop", check_connects},
      {"listeners", "an address belongs to one listener until it is closed", check_listeners},
      {"strangers", "malformed input does not affect other connections", check_strangers},
  };
}

std::vector<Check> membership_checks() {
  return {
      {"meetings", "healthy members are always reported alive", check_meetings},
      {"deaths", "a failed member is reported dead, and alive after a restart", check_deaths},
      {"losses", "packet loss marks no member dead", check_losses},
      {"splits", "membership recovers from a network partition", check_splits},
      {"strangers", "malformed datagrams do not affect membership", check_datagrams},
  };
}

std::vector<Check> consensus_checks() {
  using namespace consensus;
  return {
      {"proposals", "a proposal resolves once, later, on the group's loop", check_proposals},
      {"order", "entries apply in order, with monotone timestamps", check_apply_order},
      {"reads", "read_index waits for all earlier commits to be applied", check_read_index},
      {"status", "status() reports what the service relies on", check_status},
      {"groups", "groups on the same nodes are independent", check_groups},
      {"stop", "stop() ends all calls and all use of the state machine", check_stop},
      {"failures", "a replica stops when its state machine fails", check_failures},
      {"durability", "acknowledged entries survive kills and power loss", check_durability},
      {"disk-faults", "nothing commits while disks hang or fail", check_disk_faults},
      {"retention", "the log is kept above durable_index", check_retention},
      {"lost-log", "a replica that has lost its log does not serve", check_lost_log},
      {"solo", "a single replica commits, and grows or refuses to", check_solo},
      {"replica-ids", "the log knows its replica and does not drop a member", check_replica_ids},
      {"elections", "a lost leader is replaced, and replicas agree", check_elections},
      {"quorum", "nothing commits without a quorum", check_quorum},
      {"stale-reads", "an isolated replica serves no stale read", check_stale_reads},
      {"catch-up", "a lagging replica catches up, also after compaction", check_catch_up},
      {"transfer", "transfer() moves leadership", check_transfer},
      {"reconfigure", "replicas join, change roles and leave", check_reconfigure},
      {"removal", "a removed replica can be dropped and replaced", check_removal},
      {"snapshots", "a new replica is built from a snapshot", check_snapshots},
      {"chance", "all rules hold under random faults", check_random_faults},
  };
}

// Of api and metrics.
std::vector<Check> server_checks() {
  return {
      {"serving", "greyd starts and the plugin listens on its address()", check_serving},
      {"answers", "concurrent clients get responses", check_answers},
      {"strangers", "malformed input does not affect other connections", check_clients},
      {"idlers", "idle clients do not block shutdown", check_idle_clients},
  };
}

std::vector<Check> api_checks() {
  constexpr uint16_t kSince = 2;
  const std::vector<Check> protections = {
      {"metrics", "requests appear in the node's metrics", api::check_metrics, kSince},
      {"access", "anonymous requests are denied and audited", api::check_access, kSince},
      {"tokens", "a token identifies its client and no other", api::check_tokens, kSince},
      {"certs", "a TLS certificate identifies its client", api::check_certificates, kSince},
      {"rates", "the client's rate limit applies", api::check_rates, kSince},
      {"quotas", "a write beyond a quota fails", api::check_quotas, kSince},
      {"requests", "unfinished requests are charged and bounded", api::check_request_memory,
       kSince},
      {"responses", "unread responses are charged and bounded", api::check_response_memory, kSince},
      {"eviction", "a stalled client yields its memory to others", api::check_eviction, kSince},
      {"connections", "max_connections is enforced", api::check_connection_limit, kSince},
  };
  std::vector<Check> checks = server_checks();
  checks.insert(checks.end(), protections.begin(), protections.end());
  return checks;
}

}  // namespace

const std::vector<Suite>& all_suites() {
  static const std::vector<Suite> suites = {
      {"storage", false, storage_checks()},
      {"transport", true, transport_checks()},
      {"membership", true, membership_checks()},
      {"consensus", true, consensus_checks()},
      {"key_provider", false, key_provider::provider_checks()},
      {"api", false, api_checks()},
      {"metrics", false, server_checks(),
       "GET /metrics HTTP/1.1\r\nHost: check\r\nConnection: close\r\n\r\n"},
      {"authenticator", false, authenticator_checks()},
      {"extension", false, extension_checks()}};
  return suites;
}

const Suite* suite_of(std::string_view kind) {
  for (const Suite& suite : all_suites()) {
    if (kind == suite.kind) return &suite;
  }
  return nullptr;
}

}  // namespace grey::testkit
