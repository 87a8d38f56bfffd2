#include "request/request_counters.h"

#include <string>

namespace grey::kv {

void RequestCounters::count(OperationKind kind, KvCode code) {
  if (code == kQuotaExceeded) return add(kind, kCodes.size() + 1, label_of(code));
  if (static_cast<size_t>(code) >= kCodes.size()) code = KvCode::internal;
  add(kind, static_cast<size_t>(code), label_of(code));
}

void RequestCounters::add(OperationKind kind, size_t column, const char* label) {
  Ref<Instrument>& counter = counters_.at(static_cast<size_t>(kind)).at(column);
  if (!counter) {
    const std::string labels =
        std::string("operation=\"") + traits_of(kind).name + "\",code=\"" + label + "\"";
    counter = Ref<Instrument>::adopt(meter_->instrument(
        MetricKind::counter, "grey_kv_requests_total", "Requests completed, by operation and code.",
        labels.c_str(), nullptr, 0));
  }
  counter->add(1);
}

}  // namespace grey::kv
