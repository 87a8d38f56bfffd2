// Exports how full a finite table is. greyctl doctor warns about any such table at 80%.
#ifndef GREY_GLUE_LIMIT_GAUGE_H_
#define GREY_GLUE_LIMIT_GAUGE_H_

#include <cstdint>
#include <string>

#include "grey/glue/transient_series.h"

namespace grey {

// Its series last as long as it does. Any thread.
class LimitGauge {
 public:
  static constexpr char kUsedMetric[] = "grey_limit_used";
  static constexpr char kCapacityMetric[] = "grey_limit_capacity";

  // `name` has lower-case letters, digits and `_`. A plugin begins it with its own name.
  LimitGauge(Meter* meter, const std::string& name, uint64_t capacity)
      : used_(gauge(meter, kUsedMetric, "Live entries or bytes in a finite table.", name)),
        capacity_(
            gauge(meter, kCapacityMetric, "Entries or bytes that a finite table can hold.", name)) {
    capacity_->set(static_cast<double>(capacity));
  }

  // Count only what the table cannot recycle.
  void set(uint64_t used) const { used_->set(static_cast<double>(used)); }
  void add(int64_t change) const { used_->add(static_cast<double>(change)); }

 private:
  static Ref<Instrument> gauge(Meter* meter, const char* metric, const char* help,
                               const std::string& name) {
    return transient_series(meter, MetricKind::gauge, metric, help, "limit=\"" + name + '"');
  }

  Ref<Instrument> used_;
  Ref<Instrument> capacity_;
};

}  // namespace grey

#endif  // GREY_GLUE_LIMIT_GAUGE_H_
