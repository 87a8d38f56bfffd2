#include "request_metrics.h"

namespace grey::http {

RequestMetrics::RequestMetrics(Host* host) : host_(host) {
  for (uint32_t i = 0; i < host->loop_count(); ++i) loops_.push_back(std::make_unique<PerLoop>());
  connections_ = Ref<Instrument>::adopt(host->meter()->instrument(
      MetricKind::gauge, "grey_http_connections", "Open client connections.", "", nullptr, 0));
}

void RequestMetrics::answered(uint32_t loop_index, const char* operation, int status,
                              uint64_t latency_ns) {
  PerLoop& loop = *loops_[loop_index];
  Ref<Instrument>& histogram = loop.histograms[operation];
  if (!histogram) {
    const std::string labels = "op=\"" + std::string(operation) + "\"";
    histogram = Ref<Instrument>::adopt(host_->meter()->instrument(
        MetricKind::histogram, "grey_http_request_duration_seconds",
        "Time from complete request to response, by operation.", labels.c_str(), nullptr, 0));
    // Created at 0, so that rate() sees the first error.
    loop.errors[operation] = Ref<Instrument>::adopt(host_->meter()->instrument(
        MetricKind::counter, "grey_http_errors_total",
        "Requests that ended with status 429 or 5xx, by operation.", labels.c_str(), nullptr, 0));
  }
  histogram->add(static_cast<double>(latency_ns) / 1e9);
  Ref<Instrument>& counter = loop.statuses[status];
  if (!counter) {
    const std::string labels = "status=\"" + std::to_string(status) + "\"";
    counter = Ref<Instrument>::adopt(host_->meter()->instrument(
        MetricKind::counter, "grey_http_requests_total", "Completed requests by HTTP status.",
        labels.c_str(), nullptr, 0));
  }
  counter->add(1);
  if (status >= 500 || status == 429) loop.errors[operation]->add(1);
}

}  // namespace grey::http
