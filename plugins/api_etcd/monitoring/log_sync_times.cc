#include "monitoring/log_sync_times.h"

#include <string_view>
#include <utility>

namespace grey::etcd {

namespace {

struct LaneSum final : MetricVisitor {
  void family(MetricKind /*kind*/, const char* name, const char* /*help*/) noexcept override {
    is_selected = std::string_view(name) == "grey_raft_log_sync_seconds";
  }
  void value(const char* /*labels*/, double /*value*/) noexcept override {}
  void histogram(const char* /*labels*/, const double* bounds, const uint64_t* counts,
                 uint32_t bound_count, double sum) noexcept override {
    if (!is_selected) return;
    total.bounds.assign(bounds, bounds + bound_count);
    total.counts.resize(bound_count + 1);
    for (uint32_t i = 0; i <= bound_count; ++i) total.counts[i] += counts[i];
    total.sum += sum;
  }

  bool is_selected = false;
  Distribution total;
};

}  // namespace

Distribution LogSyncTimes::get(MetricsHub* hub, uint64_t now_ns) {
  constexpr uint64_t kLifetimeNs = 1'000'000'000;
  const std::lock_guard lock(mutex_);
  if (now_ns >= valid_until_ns_) {
    LaneSum lanes;
    hub->visit(&lanes);
    last_ = std::move(lanes.total);
    valid_until_ns_ = now_ns + kLifetimeNs;
  }
  return last_;
}

}  // namespace grey::etcd
