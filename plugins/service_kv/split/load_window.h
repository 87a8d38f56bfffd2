// How much of a parent is in flight to its children at once.
#ifndef GREY_SERVICE_KV_SPLIT_LOAD_WINDOW_H_
#define GREY_SERVICE_KV_SPLIT_LOAD_WINDOW_H_

#include <algorithm>
#include <cstdint>

namespace grey::kv {

// It grows while latency dominates a round's time. It shrinks when bandwidth or CPU does, because
// clients' writes then queue behind the pages.
class LoadWindow {
 public:
  static constexpr uint64_t kMinBytes = 256 << 10;
  static constexpr uint64_t kMaxBytes = 4 << 20;

  // What a page takes of the window. Small records cost more to apply than their size suggests.
  static uint64_t weight(uint64_t bytes, uint64_t records) {
    constexpr uint64_t kMinRecordBytes = 256;
    return std::max({bytes, records * kMinRecordBytes, kMinBytes});
  }

  uint64_t bytes() const { return bytes_; }
  uint64_t last_round_ns() const { return last_round_ns_; }

  void round_failed() { bytes_ = kMinBytes; }
  // `is_urgent`: writers depend on the copy's speed, and may be what makes the rounds slow.
  void round_ended(uint64_t weight, uint64_t elapsed_ns, uint64_t timeout_ns,
                   bool is_urgent = false) {
    constexpr uint64_t kQueueNs = 200'000'000;
    last_round_ns_ = elapsed_ns;
    quickest_ns_ = std::min(quickest_ns_, elapsed_ns);
    const bool delays_clients = !is_urgent && elapsed_ns > 4 * quickest_ns_ + kQueueNs;
    if (delays_clients || elapsed_ns > timeout_ns / 2) {
      bytes_ = std::max(bytes_ / 2, kMinBytes);
    } else if (weight >= bytes_) {
      bytes_ = std::min(2 * bytes_, is_urgent ? 2 * kMaxBytes : kMaxBytes);
    }
  }

 private:
  uint64_t bytes_ = kMinBytes;
  uint64_t last_round_ns_ = 0;
  uint64_t quickest_ns_ = UINT64_MAX;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_LOAD_WINDOW_H_
