// Metric series that go with their object, such as a keyspace or a member.
#ifndef GREY_TRANSIENT_METER_H_
#define GREY_TRANSIENT_METER_H_

#include <cstdint>

#include "grey/meter.h"

namespace grey {

// An optional interface of Meter: query that object for it. Any thread.
class TransientMeter : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.transient_meter/1";

  // Like Meter::instrument(), but the series is removed when its last reference is released, and a
  // later call starts it again from 0. Callers with the same name and labels share one series. It
  // stays permanently if Meter::instrument() has returned it too.
  virtual Instrument* instrument(MetricKind kind, const char* name, const char* help,
                                 const char* labels, const double* bounds,
                                 uint32_t bound_count) noexcept = 0;

 protected:
  ~TransientMeter() = default;
};

}  // namespace grey

#endif  // GREY_TRANSIENT_METER_H_
