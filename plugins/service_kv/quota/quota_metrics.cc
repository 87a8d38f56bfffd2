#include "quota/quota_metrics.h"

#include <algorithm>

#include "grey/glue/transient_series.h"
#include "quota/quota_gate.h"

namespace grey::kv {

QuotaMetrics::QuotaMetrics(Meter* meter)
    : meter_(meter),
      exceeded_(gauge("grey_kv_quotas_exceeded",
                      "Storage quotas for which this node refuses writes.", "")) {}

Ref<Instrument> QuotaMetrics::gauge(const char* name, const char* help, const std::string& labels) {
  return transient_series(meter_, MetricKind::gauge, name, help, labels);
}

void QuotaMetrics::update(const std::vector<QuotaStatus>& quotas) {
  exceeded_->set(static_cast<double>(std::ranges::count_if(quotas, &QuotaStatus::exceeded)));
  std::erase_if(series_, [&quotas](const auto& each) {
    return std::ranges::find(quotas, each.first, &QuotaStatus::prefix) == quotas.end();
  });
  for (const QuotaStatus& quota : quotas) {
    Series& series = series_[quota.prefix];
    if (!series.limit_bytes) {
      const std::string labels = "prefix=\"" + printable_prefix(quota.prefix) + "\"";
      series = {gauge("grey_kv_quota_limit_bytes", "The storage quota of a key prefix.", labels),
                gauge("grey_kv_quota_used_bytes",
                      "Size of the keys and values under a quota's prefix in the whole cluster.",
                      labels)};
    }
    series.limit_bytes->set(static_cast<double>(quota.limit_bytes));
    series.used_bytes->set(static_cast<double>(quota.used_bytes));
  }
}

}  // namespace grey::kv
