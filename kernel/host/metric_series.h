// One time series.
#ifndef GREY_KERNEL_HOST_METRIC_SERIES_H_
#define GREY_KERNEL_HOST_METRIC_SERIES_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "grey/meter.h"
#include "host/borrowed.h"

namespace greyd {

// What makes no sense is ignored: a negative addition to a counter, set() of anything but a gauge,
// an observation that is not a number. Any thread.
class MetricSeries final : public Borrowed<grey::Instrument> {
 public:
  // `bounds` (of a histogram) must outlive the series.
  MetricSeries(grey::MetricKind kind, std::string labels, const std::vector<double>& bounds);

  // The registry owns the series. References only decide whether it is still wanted.
  grey::Object* query(const char* interface_id) noexcept override;
  void retain() noexcept override { references_.fetch_add(1, std::memory_order_relaxed); }
  void release() noexcept override { references_.fetch_sub(1, std::memory_order_release); }
  bool is_referenced() const { return references_.load(std::memory_order_acquire) != 0; }

  void add(double value) noexcept override;
  void set(double value) noexcept override;

  // Tells the visitor this series' value now.
  void show(grey::MetricVisitor* visitor) const;

 private:
  void observe(double value);

  const grey::MetricKind kind_;
  const std::string labels_;
  const std::vector<double>& bounds_;
  std::atomic<uint64_t> references_{0};
  std::atomic<double> value_{0};                // histogram: the sum
  std::vector<std::atomic<uint64_t>> buckets_;  // one more than bounds; not cumulative
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_METRIC_SERIES_H_
