// Measures how busy an event loop is.
#ifndef GREY_KERNEL_HOST_LOOP_METER_H_
#define GREY_KERNEL_HOST_LOOP_METER_H_

#include <algorithm>
#include <cstdint>

#include "grey/common/host_load.h"
#include "host/borrowed.h"

namespace greyd {

class LoopMeter final : public Borrowed<grey::LoopLoad> {
 public:
  void worked(uint64_t ns) { add(static_cast<double>(ns), 1); }
  void waited(uint64_t ns) { add(static_cast<double>(ns), 0); }

  uint64_t lag_ns() noexcept override { return static_cast<uint64_t>(lag_ns_); }
  uint32_t busy_percent() noexcept override { return static_cast<uint32_t>(100 * busy_); }

 private:
  static constexpr double kLagHorizonNs = 50e6;
  static constexpr double kBusyHorizonNs = 500e6;

  void add(double ns, double busy) {
    lag_ns_ += (busy * ns - lag_ns_) * std::min(1.0, ns / kLagHorizonNs);
    busy_ += (busy - busy_) * std::min(1.0, ns / kBusyHorizonNs);
  }

  double lag_ns_ = 0;
  double busy_ = 0;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_LOOP_METER_H_
