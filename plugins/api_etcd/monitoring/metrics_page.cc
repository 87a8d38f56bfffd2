#include "monitoring/metrics_page.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <numeric>
#include <utility>

#include "calls/methods.h"
#include "calls/probe_call.h"
#include "member_directory.h"
#include "monitoring/call_stats.h"
#include "monitoring/log_sync_times.h"

namespace grey::etcd {

namespace {

using Labels = std::vector<prometheus::ClientMetric::Label>;
using prometheus::MetricType;

class Families {
 public:
  template <typename Number>
  void gauge(const char* name, const char* help, Number value, Labels labels = {}) {
    add(MetricType::Gauge, name, help, std::move(labels)).gauge.value = static_cast<double>(value);
  }
  void counter(const char* name, const char* help, uint64_t value, Labels labels = {}) {
    add(MetricType::Counter, name, help, std::move(labels)).counter.value =
        static_cast<double>(value);
  }
  void histogram(const char* name, const char* help, const Distribution& values,
                 Labels labels = {}) {
    if (values.counts.empty()) return;
    auto& out = add(MetricType::Histogram, name, help, std::move(labels)).histogram;
    out.sample_count = values.counts.back();
    out.sample_sum = values.sum;
    for (size_t i = 0; i < values.counts.size(); ++i) {
      out.bucket.push_back(
          {values.counts[i], i < values.bounds.size() ? values.bounds[i] : HUGE_VAL});
    }
  }
  std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  prometheus::ClientMetric& add(MetricType type, const char* name, const char* help,
                                Labels labels) {
    auto family = std::ranges::find(families_, name, &prometheus::MetricFamily::name);
    if (family == families_.end()) family = families_.insert(family, {name, help, type, {}});
    prometheus::ClientMetric& series = family->metric.emplace_back();
    series.label = std::move(labels);
    return series;
  }

  std::vector<prometheus::MetricFamily> families_;
};

std::string hexadecimal_id(uint64_t id) {
  std::array<char, 16> digits{};
  return {digits.begin(), std::to_chars(digits.begin(), digits.end(), id, 16).ptr};
}

void add_member_series(Endpoint* endpoint, const KvKeyspaceReport& report, Families* out) {
  const std::string& version = endpoint->settings.version;
  out->gauge("etcd_server_version", "The etcd release that this node reports.", 1,
             {{"server_version", version}});
  out->gauge("etcd_cluster_version", "The minor version of that release.", 1,
             {{"cluster_version", minor_version_of(version)}});
  const uint64_t own_id = endpoint->ids().member;
  out->gauge("etcd_server_has_leader", "1 if this node knows a leader of the keyspace's shard.",
             report.leader != 0);
  out->gauge("etcd_server_is_leader", "1 if this node leads the keyspace's shard.",
             report.leader != 0 && endpoint->member_id(report.leader) == own_id);
  if (has_fact(report, kKvHasReplica)) {
    out->counter("etcd_server_leader_changes_seen_total",
                 "Leader changes that this node's replica has seen.", report.leader_changes);
  }
  if (own_id == 0) return;
  const std::string own = hexadecimal_id(own_id);
  out->gauge("etcd_server_id", "This node's member id.", 1, {{"server_id", own}});
  for (const auto& member : endpoint->members->members(endpoint->keyspace, members_of(report))) {
    const std::string id = hexadecimal_id(endpoint->member_id(member.number));
    if (id == own) continue;
    out->gauge("etcd_network_active_peers", "1 while this node has a link to the member.",
               member.is_up, {{"Local", own}, {"Remote", id}});
    out->counter("etcd_network_peer_sent_failures_total",
                 "Periodic announcements that could not be sent to the member.",
                 member.failed_sends, {{"To", id}});
  }
}

void add_store_series(const KvKeyspaceReport& report, Families* out) {
  if (report.quota_bytes != 0 && has_fact(report, kKvHasTotals)) {
    out->gauge("etcd_server_quota_backend_bytes", "The quota on the keyspace.", report.quota_bytes);
  }
  if (report.read_code != KvCode::ok || !has_fact(report, kKvHasTotals)) return;
  const KvKeyspaceStatus& status = report.status;
  // Alerts divide it by the quota, which does not count history.
  const uint64_t bytes = report.quota_bytes != 0 ? std::max<uint64_t>(report.quota_used_bytes, 1)
                                                 : database_bytes(status);
  out->gauge("etcd_mvcc_db_total_size_in_bytes",
             "What the quota counts; without one, the keys, values and history.", bytes);
  out->gauge("etcd_mvcc_db_total_size_in_use_in_bytes",
             "The same, because a keyspace is not fragmented.", bytes);
  out->gauge("etcd_debugging_mvcc_keys_total", "Current keys.", status.keys);
  out->gauge("etcd_debugging_mvcc_current_revision", "The current revision.", status.revision);
  out->gauge("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction.",
             status.compacted);
  out->gauge("etcd_server_proposals_committed_total",
             "The revision, which rises with each committed change.", status.revision);
  out->gauge("etcd_server_proposals_applied_total",
             "The revision, which rises with each applied change.", status.revision);
}

// Some methods have several paths in the gateway, and so several rows.
using MethodLabels = std::array<std::string, 3>;

MethodLabels labels_of(const Method& method) {
  std::string_view path = method.grpc_path;
  if (path.starts_with('/')) path.remove_prefix(1);
  const std::string service(path.substr(0, path.find('/')));
  const std::string name(path.substr(path.find('/') + 1));
  const bool is_bidirectional = service.ends_with("Watch") || name == "LeaseKeepAlive";
  const char* type = is_bidirectional ? "bidi_stream" : "server_stream";
  return {name, service.find('.') == service.npos ? "etcdserverpb." + service : service,
          method.is_stream ? type : "unary"};
}

void add_method_series(const Labels& labels, const MethodCounts& counts, Families* out) {
  constexpr std::array<const char*, kGrpcCodeCount> kCodeNames = {
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  out->counter("grpc_server_started_total", "Calls started.", counts.started, labels);
  out->counter("grpc_server_msg_received_total", "Messages received.", counts.received, labels);
  out->counter("grpc_server_msg_sent_total", "Messages sent.", counts.sent, labels);
  // With the zeros, rate() sees the first failure.
  for (size_t code = 0; code < kGrpcCodeCount; ++code) {
    Labels with_code = labels;
    with_code.insert(with_code.begin(), {"grpc_code", kCodeNames.at(code)});
    out->counter("grpc_server_handled_total", "Calls completed.", counts.handled.at(code),
                 std::move(with_code));
  }
  Distribution durations{{kHandlingBounds.begin(), kHandlingBounds.end()},
                         {counts.durations.begin(), counts.durations.end()},
                         static_cast<double>(counts.duration_ns) / 1e9};
  std::partial_sum(durations.counts.begin(), durations.counts.end(), durations.counts.begin());
  out->histogram("grpc_server_handling_seconds", "Time from the start of a call to its end.",
                 durations, labels);
}

void add_call_series(const CallCounts& total, Families* out) {
  out->gauge("etcd_server_proposals_pending", "Writes through this node that are in flight.",
             total.pending_writes);
  out->counter("etcd_server_proposals_failed_total",
               "Writes through this node that found no leader or timed out.", total.failed_writes);
  out->counter("etcd_network_client_grpc_received_bytes_total", "Bytes of messages from clients.",
               total.received_bytes);
  out->counter("etcd_network_client_grpc_sent_bytes_total", "Bytes of messages to clients.",
               total.sent_bytes);
  // Dashboards read these also before their first call.
  std::map<MethodLabels, MethodCounts> methods{
      {{"Range", "etcdserverpb.KV", "unary"}, {}},
      {{"Watch", "etcdserverpb.Watch", "bidi_stream"}, {}},
      {{"LeaseKeepAlive", "etcdserverpb.Lease", "bidi_stream"}, {}}};
  for (const auto& [method, counts] : total.methods) methods[labels_of(*method)].add(counts);
  for (const auto& [names, counts] : methods) {
    const auto& [method, service, type] = names;
    add_method_series({{"grpc_method", method}, {"grpc_service", service}, {"grpc_type", type}},
                      counts, out);
  }
}

}  // namespace

Page metrics_page(Endpoint* endpoint, const KvKeyspaceReport& report, uint64_t now_ns) {
  Families families;
  add_member_series(endpoint, report, &families);
  add_store_series(report, &families);
  if (has_fact(report, kKvHasReplica)) {
    families.histogram("etcd_disk_wal_fsync_duration_seconds",
                       "Time to write and sync a batch of this node's log, which all shards share.",
                       endpoint->log_sync_times->get(endpoint->host->metrics_hub(), now_ns));
  }
  add_call_series(endpoint->stats->total(), &families);
  families.counter("grey_etcd_refused_lists_total",
                   "Lists refused because too many long ones were in progress.",
                   endpoint->refused_lists.load(std::memory_order_relaxed));
  return {200, "text/plain; version=0.0.4; charset=utf-8", families.text()};
}

}  // namespace grey::etcd
