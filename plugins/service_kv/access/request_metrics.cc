#include "access/request_metrics.h"

#include <algorithm>
#include <string>

#include "grey/common/client_identity.h"

namespace grey::kv {

RequestMetrics::RequestMetrics(Host* host, const std::vector<std::unique_ptr<Router>>& routers)
    : host_(host),
      clock_(host->clock()),
      p99_(Ref<Instrument>::adopt(host->meter()->instrument(
          MetricKind::gauge, "grey_request_latency_p99",
          "99th percentile of client request latency over the last minute, in seconds; 0 when "
          "idle.",
          "", nullptr, 0))) {
  for (const auto& router : routers) {
    loops_.push_back(std::make_unique<LoopSeries>(host->meter(), &keyspace_labels_, router.get()));
  }
}

void RequestMetrics::record(Loop* loop, RequestKind kind, KvCode code, uint64_t started_ns,
                            std::string_view keyspace) {
  const auto labels = [kind] { return std::string("operation=\"") + traits_of(kind).name + '"'; };
  LoopSeries& own = *loops_[loop->index()];
  Series& series = own.kinds.at(static_cast<size_t>(kind));
  auto column = static_cast<size_t>(code <= kForbidden ? code : KvCode::internal);
  if (code == kQuotaExceeded) column = kCodeColumns - 2;
  if (code == kRateLimited) column = kCodeColumns - 1;
  Ref<Instrument>& counter = series.counters.at(column);
  const char* label = code == kRateLimited ? "rate_limited" : code_label(code);
  if (!keyspace.empty()) own.keyspaces.count(keyspace, kind, label, code == KvCode::ok);
  if (!counter) {
    counter = Ref<Instrument>::adopt(host_->meter()->instrument(
        MetricKind::counter, "grey_kv_requests_total", "Requests completed, by operation and code.",
        (labels() + ",code=\"" + label + '"').c_str(), nullptr, 0));
  }
  counter->add(1);
  if (traits_of(kind).is_stream) return;
  if (!series.duration) {
    series.duration = Ref<Instrument>::adopt(host_->meter()->instrument(
        MetricKind::histogram, "grey_kv_request_duration_seconds",
        "Time from a request of any client API entering the service to its result, by operation.",
        labels().c_str(), nullptr, 0));
  }
  // The loop's time would miss whatever has blocked it in this iteration.
  const uint64_t now_ns = std::max(clock_->monotonic_ns(), started_ns);
  series.duration->add(static_cast<double>(now_ns - started_ns) / 1e9);
  own.window.record(now_ns, now_ns - started_ns);
}

void RequestMetrics::record_reported(Loop* loop, uint64_t latency_ns) {
  loops_[loop->index()]->reported.record(loop->now_ns(), latency_ns);
}

void RequestMetrics::refresh() {
  const uint64_t now_ns = clock_->monotonic_ns();
  double highest = 0;
  for (const auto window : {&LoopSeries::window, &LoopSeries::reported}) {
    std::vector<uint64_t> counts(LatencyWindow::kBuckets);
    for (const auto& loop : loops_) ((*loop).*window).add_to(now_ns, &counts);
    highest = std::max(highest, LatencyWindow::quantile(counts, 0.99));
  }
  p99_->set(highest);
}

}  // namespace grey::kv
