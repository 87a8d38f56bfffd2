// Makes a metric series that lasts as long as its references.
#ifndef GREY_GLUE_TRANSIENT_SERIES_H_
#define GREY_GLUE_TRANSIENT_SERIES_H_

#include <string>

#include "grey/glue/ref.h"
#include "grey/transient_meter.h"

namespace grey {

// On a host without TransientMeter, the series stays with its last value. Any thread.
inline Ref<Instrument> transient_series(Meter* meter, MetricKind kind, const char* name,
                                        const char* help, const std::string& labels) {
  const Ref<TransientMeter> transient = query_interface<TransientMeter>(meter);
  return Ref<Instrument>::adopt(
      transient ? transient->instrument(kind, name, help, labels.c_str(), nullptr, 0)
                : meter->instrument(kind, name, help, labels.c_str(), nullptr, 0));
}

}  // namespace grey

#endif  // GREY_GLUE_TRANSIENT_SERIES_H_
