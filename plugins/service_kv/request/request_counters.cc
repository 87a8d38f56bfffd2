#include "request/request_counters.h"

#include <string>

namespace grey::kv {

void RequestCounters::count(OperationKind kind, KvCode code) {
  if (static_cast<size_t>(code) >= kCodes.size()) code = KvCode::internal;
  const auto row = static_cast<size_t>(kind);
  const auto column = static_cast<size_t>(code);
  Ref<Instrument>& counter = counters_.at(row).at(column);
  if (!counter) {
    const std::string labels = std::string("operation=\"") + traits_of(kind).name + "\",code=\"" +
                               kCodes.at(column) + "\"";
    counter = Ref<Instrument>::adopt(meter_->instrument(
        MetricKind::counter, "grey_kv_requests_total", "Requests completed, by operation and code.",
        labels.c_str(), nullptr, 0));
  }
  counter->add(1);
}

}  // namespace grey::kv
