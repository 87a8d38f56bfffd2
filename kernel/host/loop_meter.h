// Measures how busy an event loop is.
#ifndef GREY_KERNEL_HOST_LOOP_METER_H_
#define GREY_KERNEL_HOST_LOOP_METER_H_

#include <algorithm>
#include <cstdint>

#include "grey/host_load.h"
#include "host/borrowed.h"
#include "host/system_clock.h"

namespace greyd {

class LoopMeter final : public Borrowed<grey::LoopLoad> {
 public:
  // An iteration spends this long on reading from clients, and as long on starting their requests.
  static constexpr uint64_t kClientTimeNs = 25'000'000;

  void worked(uint64_t ns) { add(static_cast<double>(ns), 1); }
  void waited(uint64_t ns) {
    add(static_cast<double>(ns), 0);
    client_time_ends_ns_ = 0;
  }

  uint64_t lag_ns() noexcept override { return static_cast<uint64_t>(lag_ns_); }
  uint32_t busy_percent() noexcept override { return static_cast<uint32_t>(100 * busy_); }
  uint32_t has_client_time() noexcept override {
    const uint64_t now_ns = monotonic_now_ns();
    if (client_time_ends_ns_ == 0) client_time_ends_ns_ = now_ns + kClientTimeNs;
    return now_ns < client_time_ends_ns_ ? 1 : 0;
  }

 private:
  static constexpr double kLagHorizonNs = 50e6;
  static constexpr double kBusyHorizonNs = 500e6;

  void add(double ns, double busy) {
    lag_ns_ += (busy * ns - lag_ns_) * std::min(1.0, ns / kLagHorizonNs);
    busy_ += (busy - busy_) * std::min(1.0, ns / kBusyHorizonNs);
  }

  double lag_ns_ = 0;
  double busy_ = 0;
  uint64_t client_time_ends_ns_ = 0;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_LOOP_METER_H_
