#include "hot/hot_metrics.h"

#include <utility>

namespace grey::kv {

HotMetrics::HotMetrics(Meter* meter) {
  const auto add = [this, meter](auto count, MetricKind kind, const char* name, const char* help) {
    series_.push_back(
        {count, Ref<Instrument>::adopt(meter->instrument(kind, name, help, "", nullptr, 0))});
  };
  add(&HotUsage::cache_bytes, MetricKind::gauge, "grey_kv_hot_cache_bytes",
      "Memory of the cache of recently read records.");
  add(&HotUsage::hits, MetricKind::counter, "grey_kv_hot_hits_total",
      "Record reads served from pending writes or the record cache.");
  add(&HotUsage::misses, MetricKind::counter, "grey_kv_hot_misses_total",
      "Record reads that missed the record cache and went to the storage engine.");
  add(&HotUsage::pending_bytes, MetricKind::gauge, "grey_kv_hot_pending_bytes",
      "Memory of applied writes that the storage engine has not received yet.");
}

void HotMetrics::refresh() {
  for (Series& series : series_) {
    double sum = 0;
    for (const HotUsage* usage : loops_) sum += static_cast<double>((usage->*series.count).get());
    series.instrument->add(sum - std::exchange(series.published, sum));
  }
}

}  // namespace grey::kv
