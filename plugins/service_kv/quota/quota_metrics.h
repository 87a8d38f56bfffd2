// The gauges of the storage quotas.
#ifndef GREY_SERVICE_KV_QUOTA_METRICS_H_
#define GREY_SERVICE_KV_QUOTA_METRICS_H_

#include <map>
#include <string>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/meter.h"
#include "quota/quota_ledger.h"

namespace grey::kv {

class QuotaMetrics {
 public:
  explicit QuotaMetrics(Meter* meter);

  void update(const std::vector<QuotaStatus>& quotas);

 private:
  struct Series {
    Ref<Instrument> limit_bytes;
    Ref<Instrument> used_bytes;
  };

  Ref<Instrument> gauge(const char* name, const char* help, const std::string& labels);

  Meter* const meter_;
  Ref<Instrument> exceeded_;
  std::map<std::string, Series> series_;  // by prefix
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_METRICS_H_
