#include "config/config_keys.h"

#include <algorithm>

namespace greyd {
namespace {

using Strings = std::vector<std::string>;
using Endpoints = std::vector<Endpoint>;

constexpr SectionSpec kSections[] = {
    {"node", "This node."},
    {"network", "Listen and advertise addresses."},
    {"cluster",
     "Cluster bootstrap. A node that already has data uses this section only as a fallback for "
     "finding members. Omit it for a single-node cluster."},
    {"consensus", "Consensus engine and timing."},
    {"storage",
     "Storage and replication. Shard count, replication factor and quorums are cluster-wide "
     "settings, read from this file only at bootstrap."},
    {"security", "Encryption and authentication."},
    {"security.tls", "TLS for all connections."},
    {"security.mtls", "Mutual TLS between nodes."},
    {"security.encryption", "Encryption at rest."},
    {"plugins", "Plugins to load. The defaults suit most deployments."},
    {"log", "Logging to standard error."},
    {"runtime", "Threads, memory and I/O."},
    {"limits", "Request size limits."},
};

const KeySpec kKeys[] = {
    {.name = "node.id",
     .type = ValueType::node_id,
     .required = true,
     .example = "node-1",
     .shown_active = true,
     .doc = "Node id. It must be unique in the cluster and cannot be changed.",
     .slot = [](Config& c) -> std::string& { return c.node.id; }},
    {.name = "node.data_dir",
     .type = ValueType::path,
     .default_text = "/var/lib/grey",
     .shown_active = true,
     .doc = "Data directory. Only one process can use it at a time.",
     .slot = [](Config& c) -> std::string& { return c.node.data_dir; }},
    {.name = "node.zone",
     .type = ValueType::node_id,
     .default_note = "none",
     .example = "eu-west-1a",
     .doc = "Failure domain of this node, such as a data centre or rack. Replicas are spread over "
            "zones.",
     .slot = [](Config& c) -> std::string& { return c.node.zone; }},

    {.name = "network.api_addr",
     .type = ValueType::endpoint,
     .default_text = "0.0.0.0:8080",
     .shown_active = true,
     .doc = "Listen address for the client API (TCP).",
     .slot = [](Config& c) -> Endpoint& { return c.network.api_addr; }},
    {.name = "network.raft_addr",
     .type = ValueType::endpoint,
     .default_text = "0.0.0.0:9080",
     .shown_active = true,
     .doc = "Listen address for traffic between nodes (TCP).",
     .slot = [](Config& c) -> Endpoint& { return c.network.raft_addr; }},
    {.name = "network.gossip_addr",
     .type = ValueType::endpoint,
     .default_text = "0.0.0.0:7946",
     .shown_active = true,
     .doc = "Listen address for membership gossip (UDP and TCP).",
     .slot = [](Config& c) -> Endpoint& { return c.network.gossip_addr; }},
    {.name = "network.metrics_addr",
     .type = ValueType::endpoint,
     .default_text = "0.0.0.0:10080",
     .doc = "Listen address for metrics (HTTP, at /metrics).",
     .slot = [](Config& c) -> Endpoint& { return c.network.metrics_addr; }},
    {.name = "network.advertise_host",
     .type = ValueType::host,
     .default_note = "this node's own entry in bootstrap_peers, else the host name",
     .example = "node-1.grey.internal",
     .doc = "Host name or IP address advertised to other nodes and clients.",
     .slot = [](Config& c) -> std::string& { return c.network.advertise_host; }},

    {.name = "cluster.bootstrap_peers",
     .type = ValueType::peer,
     .is_list = true,
     .default_note = "none (single-node cluster)",
     .example = "[node-1.grey.internal:9080, node-2.grey.internal:9080, node-3.grey.internal:9080]",
     .shown_active = true,
     .doc = "Raft addresses of the initial members. Use the same list, in the same order, on each "
            "of them.",
     .slot = [](Config& c) -> Endpoints& { return c.cluster.bootstrap_peers; }},
    {.name = "cluster.bootstrap_expect",
     .type = ValueType::integer,
     .allowed = "1..",
     .default_note = "the number of bootstrap_peers, or 1",
     .example = "3",
     .shown_active = true,
     .doc = "Number of initial members. It must equal the number of bootstrap_peers, which guards "
            "against a truncated list.",
     .slot = [](Config& c) -> std::int64_t& { return c.cluster.bootstrap_expect; }},

    {.name = "consensus.engine",
     .type = ValueType::name,
     .default_text = "raft",
     .doc = "The consensus plugin.",
     .slot = [](Config& c) -> std::string& { return c.consensus.engine; }},
    {.name = "consensus.election_timeout",
     .type = ValueType::duration,
     .allowed = "20ms..60s",
     .default_text = "1000ms",
     .shown_active = true,
     .doc = "Time without leader contact before a follower starts an election. Use the same value "
            "on all nodes.",
     .slot = [](Config& c) -> std::int64_t& { return c.consensus.election_timeout_ms; }},
    {.name = "consensus.heartbeat_interval",
     .type = ValueType::duration,
     .allowed = "1ms..30s",
     .default_text = "150ms",
     .shown_active = true,
     .doc = "Interval between leader heartbeats; at most half of election_timeout.",
     .slot = [](Config& c) -> std::int64_t& { return c.consensus.heartbeat_interval_ms; }},

    {.name = "storage.engine",
     .type = ValueType::name,
     .default_text = "rocksdb",
     .shown_active = true,
     .doc = "The storage plugin: rocksdb, lmdb or your own. To change it on a node with data, see "
            "the operations guide.",
     .slot = [](Config& c) -> std::string& { return c.storage.engine; }},
    {.name = "storage.shards",
     .type = ValueType::integer,
     .allowed = "1..16384",
     .default_text = "32",
     .shown_active = true,
     .takes_effect = TakesEffect::bootstrap,
     .doc = "Number of shards at bootstrap. Shards can be split later, but not merged.",
     .slot = [](Config& c) -> std::int64_t& { return c.storage.shards; }},
    {.name = "storage.replication_factor",
     .type = ValueType::integer,
     .allowed = "1..15",
     .default_note = "the smaller of 3 and the number of bootstrap_peers",
     .example = "3",
     .shown_active = true,
     .takes_effect = TakesEffect::bootstrap,
     .doc = "Number of replicas per shard; at most the number of bootstrap_peers.",
     .slot = [](Config& c) -> std::int64_t& { return c.storage.replication_factor; }},
    {.name = "storage.write_quorum",
     .type = ValueType::integer,
     .allowed = "1..15",
     .default_note = "the majority of replication_factor",
     .example = "2",
     .shown_active = true,
     .takes_effect = TakesEffect::bootstrap,
     .doc = "Number of replicas that must sync a write before it is acknowledged; from a majority "
            "of replication_factor up to all.",
     .slot = [](Config& c) -> std::int64_t& { return c.storage.write_quorum; }},
    {.name = "storage.read_quorum",
     .type = ValueType::integer,
     .allowed = "1..15",
     .default_note = "the majority of replication_factor",
     .example = "2",
     .shown_active = true,
     .takes_effect = TakesEffect::bootstrap,
     .doc = "Number of replicas that must confirm the leader for a linearizable read; from a "
            "majority of replication_factor up to all.",
     .slot = [](Config& c) -> std::int64_t& { return c.storage.read_quorum; }},

    {.name = "security.tls.enabled",
     .type = ValueType::boolean,
     .default_text = "false",
     .example = "true",
     .doc = "Encrypt client connections, peer connections and gossip.",
     .slot = [](Config& c) -> bool& { return c.security.tls.enabled; }},
    {.name = "security.tls.cert_file",
     .type = ValueType::path,
     .default_note = "none; required with TLS",
     .example = "/etc/grey/certs/server.crt",
     .doc = "This node's certificate and its chain, PEM.",
     .slot = [](Config& c) -> std::string& { return c.security.tls.cert_file; }},
    {.name = "security.tls.key_file",
     .type = ValueType::path,
     .default_note = "none; required with TLS",
     .example = "/etc/grey/certs/server.key",
     .doc = "The private key of cert_file, PEM.",
     .slot = [](Config& c) -> std::string& { return c.security.tls.key_file; }},
    {.name = "security.tls.ca_file",
     .type = ValueType::path,
     .default_note = "none; required with client_auth or mTLS",
     .example = "/etc/grey/certs/ca.crt",
     .doc = "CA bundle (PEM) used to verify node and client certificates.",
     .slot = [](Config& c) -> std::string& { return c.security.tls.ca_file; }},
    {.name = "security.tls.client_auth",
     .type = ValueType::choice,
     .allowed = "none|request|require",
     .default_text = "none",
     .example = "require",
     .doc = "Client certificate authentication: off (none), optional (request) or mandatory "
            "(require).",
     .slot = [](Config& c) -> std::string& { return c.security.tls.client_auth; }},
    {.name = "security.tls.crl_file",
     .type = ValueType::path,
     .default_note = "none",
     .example = "/etc/grey/certs/revoked.crl",
     .doc = "Certificate revocation lists (PEM).",
     .slot = [](Config& c) -> std::string& { return c.security.tls.crl_file; }},
    {.name = "security.tls.plaintext",
     .type = ValueType::choice,
     .allowed = "accept|refuse",
     .default_text = "refuse",
     .example = "accept",
     .doc = "Whether to allow plaintext connections with nodes and clients. Use accept while "
            "migrating a cluster to or from TLS.",
     .slot = [](Config& c) -> std::string& { return c.security.tls.plaintext; }},
    {.name = "security.tls.expired_grace",
     .type = ValueType::duration,
     .default_text = "0s",
     .example = "30d",
     .doc = "How long nodes accept each other's expired certificates. Client certificates have no "
            "grace period.",
     .slot = [](Config& c) -> std::int64_t& { return c.security.tls.expired_grace_ms; }},
    {.name = "security.tls.metrics",
     .type = ValueType::choice,
     .allowed = "accept|require",
     .default_text = "accept",
     .example = "require",
     .doc = "Whether metrics are also served over plain HTTP (accept) or only over TLS (require).",
     .slot = [](Config& c) -> std::string& { return c.security.tls.metrics; }},
    {.name = "security.tls.peer_names",
     .type = ValueType::text,
     .is_list = true,
     .default_text = "[\"{host}\", \"{id}\", \"{id}.*\"]",
     .example = "[\"{id}.grey.example.com\"]",
     .doc = "Name patterns allowed in a node's certificate. {id} and {host} are that node's id and "
            "host; * matches any text. Restrict them if the CA is shared.",
     .slot = [](Config& c) -> Strings& { return c.security.tls.peer_names; }},
    {.name = "security.tls.wildcard_peers",
     .type = ValueType::boolean,
     .default_text = "false",
     .example = "true",
     .since = "0.2",
     .doc = "Accept a wildcard certificate for every node whose host it covers. Anyone who holds "
            "such a certificate can then act as any of those nodes.",
     .slot = [](Config& c) -> bool& { return c.security.tls.wildcard_peers; }},
    {.name = "security.mtls.enabled",
     .type = ValueType::boolean,
     .default_text = "false",
     .example = "true",
     .doc = "Whether nodes present client certificates to each other.",
     .slot = [](Config& c) -> bool& { return c.security.mtls.enabled; }},
    {.name = "security.mtls.verify_client",
     .type = ValueType::boolean,
     .default_note = "the value of security.mtls.enabled",
     .example = "true",
     .doc = "Whether to verify certificates on incoming peer connections.",
     .slot = [](Config& c) -> bool& { return c.security.mtls.verify_client; }},
    {.name = "security.encryption.key_provider",
     .type = ValueType::name,
     .default_note = "none (no encryption at rest)",
     .example = "file",
     .since = "0.4",
     .doc = "The plugin that supplies the master key: file, command or your own. Setting it "
            "encrypts this node's data directory, which cannot be undone.",
     .slot = [](Config& c) -> std::string& { return c.security.encryption.key_provider; }},

    {.name = "plugins.path",
     .type = ValueType::path,
     .is_list = true,
     .default_note = "none",
     .example = "[/opt/acme/grey-plugins]",
     .doc = "Additional plugin directories, searched after the default one.",
     .slot = [](Config& c) -> Strings& { return c.plugins.path; }},
    {.name = "plugins.transport",
     .type = ValueType::name,
     .default_note = "tls with security.tls.enabled, else tcp",
     .example = "tls",
     .doc = "The transport plugin.",
     .slot = [](Config& c) -> std::string& { return c.plugins.transport; }},
    {.name = "plugins.membership",
     .type = ValueType::name,
     .default_text = "swim",
     .doc = "The failure detection plugin.",
     .slot = [](Config& c) -> std::string& { return c.plugins.membership; }},
    {.name = "plugins.metrics",
     .type = ValueType::name,
     .is_list = true,
     .default_text = "[prometheus]",
     .doc = "The plugins that export metrics.",
     .slot = [](Config& c) -> Strings& { return c.plugins.metrics; }},
    {.name = "plugins.api",
     .type = ValueType::name,
     .is_list = true,
     .default_text = "[http]",
     .doc = "The plugins that serve clients.",
     .slot = [](Config& c) -> Strings& { return c.plugins.api; }},
    {.name = "plugins.authenticator",
     .type = ValueType::name,
     .is_list = true,
     .default_text = "[]",
     .example = "[jwt]",
     .since = "0.5",
     .doc = "The plugins that verify tokens which Grey has not issued. They are asked in order.",
     .slot = [](Config& c) -> Strings& { return c.plugins.authenticator; }},
    {.name = "plugins.extension",
     .type = ValueType::name,
     .is_list = true,
     .default_text = "[]",
     .since = "0.5",
     .doc = "The plugins that run in the background, each with the identity plugin:NAME.",
     .slot = [](Config& c) -> Strings& { return c.plugins.extension; }},
    {.name = "plugins.options",
     .type = ValueType::option_tree,
     .default_note = "none",
     .example = "{rocksdb: {block_cache: 1GiB}}",
     .doc = "Per-plugin options, as listed by `greyctl plugin inspect`."},

    {.name = "log.level",
     .type = ValueType::choice,
     .allowed = "trace|debug|info|warning|error",
     .default_text = "info",
     .takes_effect = TakesEffect::reload,
     .doc = "Minimum log level.",
     .slot = [](Config& c) -> std::string& { return c.log.level; }},
    {.name = "log.format",
     .type = ValueType::choice,
     .allowed = "text|json",
     .default_text = "text",
     .takes_effect = TakesEffect::reload,
     .doc = "Log format: plain text, or one JSON object per line.",
     .slot = [](Config& c) -> std::string& { return c.log.format; }},

    {.name = "runtime.loops",
     .type = ValueType::integer,
     .allowed = "0..1024",
     .default_text = "0",
     .doc = "Number of event loop threads. 0 uses the CPUs that the affinity and the cgroup quota "
            "allow, less one for disk I/O, and at most one loop per 128 MiB of runtime.memory.",
     .slot = [](Config& c) -> std::int64_t& { return c.runtime.loops; }},
    {.name = "runtime.memory",
     .type = ValueType::size,
     .allowed = "64MiB..16TiB",
     .default_note = "half of the cgroup limit or of the machine's memory",
     .example = "4GiB",
     .since = "0.2",
     .doc = "Memory budget that sizes the caches and buffers that are not set explicitly. It is "
            "not a hard limit. Set it when several nodes share a machine.",
     .slot = [](Config& c) -> std::int64_t& { return c.runtime.memory_bytes; }},
    {.name = "runtime.io_uring",
     .type = ValueType::boolean,
     .default_text = "true",
     .doc = "Batch socket system calls with io_uring when available. The startup log shows whether "
            "it is in use.",
     .slot = [](Config& c) -> bool& { return c.runtime.io_uring; }},
    {.name = "runtime.blocked_loop_timeout",
     .type = ValueType::duration,
     .allowed = "0s..24h",
     .default_text = "1m",
     .since = "0.5",
     .doc = "How long an event loop may be blocked before greyd exits, so that it is restarted. "
            "Time in which the disk does not respond or the machine is paused does not count. "
            "Values below 5s count as 5s. With 0s, greyd never exits for this reason.",
     .slot = [](Config& c) -> std::int64_t& { return c.runtime.blocked_loop_timeout_ms; }},

    {.name = "limits.key",
     .type = ValueType::size,
     .allowed = "1B..64KiB",
     .default_text = "32KiB",
     .doc = "Maximum key size.",
     .slot = [](Config& c) -> std::int64_t& { return c.limits.key_bytes; }},
    {.name = "limits.value",
     .type = ValueType::size,
     // With the largest message of entries (raft's max_append) it must fit a frame between nodes.
     .allowed = "1KiB..32MiB",
     .default_text = "8MiB",
     .doc = "Maximum value size.",
     .slot = [](Config& c) -> std::int64_t& { return c.limits.value_bytes; }},
    {.name = "limits.batch",
     .type = ValueType::size,
     .allowed = "1KiB..256MiB",
     .default_text = "16MiB",
     .doc = "Maximum batch or transaction size; at least limits.key plus limits.value.",
     .slot = [](Config& c) -> std::int64_t& { return c.limits.batch_bytes; }},
};

}  // namespace

std::span<const KeySpec> config_keys() {
  return kKeys;
}

std::span<const SectionSpec> config_sections() {
  return kSections;
}

const KeySpec* find_config_key(std::string_view dotted) {
  const auto found = std::find_if(std::begin(kKeys), std::end(kKeys),
                                  [&](const KeySpec& key) { return key.name == dotted; });
  return found == std::end(kKeys) ? nullptr : found;
}

bool is_config_section(std::string_view dotted) {
  return std::any_of(std::begin(kSections), std::end(kSections),
                     [&](const SectionSpec& section) { return section.name == dotted; });
}

std::vector<std::string> names_in_section(std::string_view section) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view dotted) {
    const std::string prefix = section.empty() ? "" : std::string(section) + ".";
    if (!dotted.starts_with(prefix) || dotted.size() == prefix.size()) return;
    dotted.remove_prefix(prefix.size());
    const std::string name(dotted.substr(0, dotted.find('.')));
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
  };
  for (const SectionSpec& spec : kSections) add(spec.name);
  for (const KeySpec& key : kKeys) add(key.name);
  return names;
}

std::string default_transport(bool tls_enabled) {
  return tls_enabled ? "tls" : "tcp";
}

std::string service_plugin() {
  return "kv";
}

std::string describe_allowed(const KeySpec& key) {
  const std::string one = describe_allowed(key.type, key.allowed);
  return key.is_list ? "a list, each " + one : one;
}

}  // namespace greyd
