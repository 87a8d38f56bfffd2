#include "diagnostics/metric_sample.h"

#include <algorithm>
#include <cmath>
#include <span>
#include <string_view>
#include <utility>

#include "grey/glue/limit_gauge.h"

namespace grey::kv {
namespace {

constexpr std::array<std::pair<std::string_view, bool HealthFacts::*>, 5> kFlagMetrics = {{
    {"grey_restart_pending", &HealthFacts::restart_pending},
    {"grey_raft_disk_nearly_full", &HealthFacts::disk_nearly_full},
    {"grey_raft_disk_slow", &HealthFacts::disk_slow},
    {"grey_raft_log_failed", &HealthFacts::disk_failed},
    {"grey_raft_log_hung", &HealthFacts::disk_hung},
}};

// The value of a series' first label.
std::string_view first_label(std::string_view labels) {
  const size_t quote = labels.find('"');
  if (quote == std::string_view::npos) return {};
  labels.remove_prefix(quote + 1);
  return labels.substr(0, labels.find('"'));
}

// Watches and backups are streams, whose duration is not a latency.
bool is_data_operation(std::string_view name) {
  return name != "admin" && name != "other" && name != "watch" && name != "backup";
}

// The HTTP and Redis APIs also count what they answer themselves, so their own series are used.
// Neither reaches a keyspace, and HTTP labels its lease listings as administration.
bool is_only_in_service_series(std::string_view labels) {
  const std::string_view name = first_label(labels);
  return (name.starts_with("keyspace ") && name != "keyspace watch") || name == "lease listing";
}

// The codes that the HTTP API turns into 429 or 5xx.
bool has_error_code(std::string_view labels) {
  constexpr std::array<std::string_view, 10> kErrorCodes = {
      "busy",     "rate_limited",    "not_implemented", "read_only",      "no_quorum",
      "starting", "unknown_outcome", "no_space",        "quota_exceeded", "internal"};
  const std::string_view code = first_label(labels.substr(labels.find(',') + 1));
  return std::ranges::find(kErrorCodes, code) != kErrorCodes.end();
}

uint64_t metric_count(double value) {
  return value > 0 && value < 1e19 ? static_cast<uint64_t>(value) : 0;
}

// `running` has running totals. A bucket goes to the first of ours that covers its upper bound.
void add_buckets(std::span<const double> bounds, const uint64_t* running, LatencyCounts* out) {
  for (size_t i = 0; i <= bounds.size(); ++i) {
    const double bound_us = i < bounds.size() ? std::round(bounds[i] * 1e6) : INFINITY;
    const auto bucket = std::ranges::count_if(
        kLatencyBoundsUs, [bound_us](uint32_t ours_us) { return ours_us < bound_us; });
    out->at(static_cast<size_t>(bucket)) += running[i] - (i == 0 ? 0 : running[i - 1]);
  }
}

class SampleVisitor final : public MetricVisitor {
 public:
  explicit SampleVisitor(MetricSample* out) : out_(out) {}

  void family(MetricKind /*kind*/, const char* name, const char* /*help*/) noexcept override {
    family_ = name;
  }

  void value(const char* labels, double value) noexcept override {
    const uint64_t count = metric_count(value);
    if (family_ == "grey_http_errors_total") {
      if (is_data_operation(first_label(labels))) out_->errors += count;
    } else if (family_ == "grey_resp_commands_total") {
      if (first_label(labels) == "error") out_->errors += count;
    } else if (family_ == "grey_kv_requests_total") {
      if (is_only_in_service_series(labels) && has_error_code(labels)) out_->errors += count;
    } else if (family_ == "grey_connections_refused_total") {
      out_->health.connections_refused = count;
    } else if (family_ == "grey_tls_expiry_timestamp_seconds") {
      out_->health.certificates.emplace(first_label(labels), count * 1000);
    } else if (family_ == LimitGauge::kUsedMetric) {
      out_->health.limits[std::string(first_label(labels))].used = count;
    } else if (family_ == LimitGauge::kCapacityMetric) {
      out_->health.limits[std::string(first_label(labels))].capacity = count;
    }
    for (const auto& [name, flag] : kFlagMetrics) {
      if (count != 0 && family_ == name) out_->health.*flag = true;
    }
  }

  void histogram(const char* labels, const double* bounds, const uint64_t* counts,
                 uint32_t bound_count, double sum) noexcept override {
    const bool requests =
        family_ == "grey_resp_command_duration_seconds" ||
        (family_ == "grey_kv_request_duration_seconds" && is_only_in_service_series(labels)) ||
        (family_ == "grey_http_request_duration_seconds" && is_data_operation(first_label(labels)));
    if (!requests && family_ != "grey_raft_log_sync_seconds") return;
    LatencyTotals& totals = requests ? out_->requests : out_->syncs;
    add_buckets({bounds, bound_count}, counts, &totals.counts);
    totals.sum_seconds += sum;
  }

 private:
  MetricSample* const out_;
  std::string family_;
};

}  // namespace

MetricSample sample_metrics(MetricsHub* hub) {
  MetricSample sample;
  SampleVisitor visitor(&sample);
  hub->visit(&visitor);
  return sample;
}

}  // namespace grey::kv
