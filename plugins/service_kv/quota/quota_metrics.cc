#include "quota/quota_metrics.h"

#include <algorithm>

#include "quota/quota_gate.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxQuotaSeries = 1024;

}  // namespace

QuotaMetrics::QuotaMetrics(Meter* meter)
    : meter_(meter),
      exceeded_(gauge("grey_kv_quotas_exceeded",
                      "Storage quotas for which this node refuses writes.", "")) {}

Ref<Instrument> QuotaMetrics::gauge(const char* name, const char* help, const std::string& labels) {
  return Ref<Instrument>::adopt(
      meter_->instrument(MetricKind::gauge, name, help, labels.c_str(), nullptr, 0));
}

void QuotaMetrics::update(const std::vector<QuotaStatus>& quotas) {
  exceeded_->set(static_cast<double>(std::ranges::count_if(quotas, &QuotaStatus::exceeded)));
  for (const QuotaStatus& quota : quotas) {
    if (series_.contains(quota.prefix) || series_.size() == kMaxQuotaSeries) continue;
    const std::string labels = "prefix=\"" + printable_prefix(quota.prefix) + "\"";
    series_[quota.prefix] = {
        gauge("grey_kv_quota_limit_bytes", "The storage quota of a key prefix; 0 once deleted.",
              labels),
        gauge("grey_kv_quota_used_bytes",
              "Size of the keys and values under a quota's prefix in the whole cluster.", labels)};
  }
  for (const auto& [prefix, series] : series_) {
    const auto quota = std::ranges::find(quotas, prefix, &QuotaStatus::prefix);
    const bool exists = quota != quotas.end();
    series.limit_bytes->set(exists ? static_cast<double>(quota->limit_bytes) : 0);
    series.used_bytes->set(exists ? static_cast<double>(quota->used_bytes) : 0);
  }
}

}  // namespace grey::kv
