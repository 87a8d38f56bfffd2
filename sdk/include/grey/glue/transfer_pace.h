// Detects a client that sends or reads too slowly while the server waits for it.
#ifndef GREY_GLUE_TRANSFER_PACE_H_
#define GREY_GLUE_TRANSFER_PACE_H_

#include <algorithm>
#include <cstdint>
#include <utility>

namespace grey {

class TransferPace {
 public:
  explicit TransferPace(uint64_t now_ns) : checked_ns_(now_ns) {}

  // Counts bytes that were received, or written to the stream.
  void add(uint64_t bytes) { traffic_bytes_ += bytes; }
  // Ends an interval. Call it periodically.
  void check(uint64_t now_ns, uint64_t unsent_bytes, bool awaits_client) {
    const uint64_t transferred = traffic_bytes_ - std::min(unsent_bytes, traffic_bytes_);
    const uint64_t expected = std::exchange(checked_bytes_, transferred) +
                              (now_ns - std::exchange(checked_ns_, now_ns)) / kSlowByteNs;
    slow_checks_ = awaits_client && transferred < expected ? slow_checks_ + 1 : 0;
  }
  bool is_slow() const { return slow_checks_ >= kSlowChecks; }

 private:
  static constexpr uint64_t kSlowByteNs = 4000;  // 250 kB/s
  static constexpr uint32_t kSlowChecks = 3;

  uint64_t traffic_bytes_ = 0;
  uint64_t checked_bytes_ = 0, checked_ns_;
  uint32_t slow_checks_ = 0;  // consecutive
};

}  // namespace grey

#endif  // GREY_GLUE_TRANSFER_PACE_H_
