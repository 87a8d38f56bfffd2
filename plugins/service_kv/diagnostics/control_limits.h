// Exports how full the finite tables of the control state are.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_CONTROL_LIMITS_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_CONTROL_LIMITS_H_

#include <cstdint>
#include <vector>

#include "grey/glue/limit_gauge.h"
#include "layout/control_state.h"

namespace grey::kv {

class ControlLimits {
 public:
  explicit ControlLimits(Meter* meter);

  void update(const ControlState& state, uint64_t now_ms) const;

 private:
  std::vector<LimitGauge> gauges_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_CONTROL_LIMITS_H_
