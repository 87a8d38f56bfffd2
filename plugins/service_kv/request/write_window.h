// Limits the writes to versioned keyspaces that a shard's leader has in flight.
#ifndef GREY_SERVICE_KV_REQUEST_WRITE_WINDOW_H_
#define GREY_SERVICE_KV_REQUEST_WRITE_WINDOW_H_

#include <cstdint>

namespace grey::kv {

struct Operation;

// The window doubles with each round in which it is used, and is halved by each write that meets
// large values. It also shrinks while its writes miss a latency target.
class WriteWindow {
 public:
  static constexpr uint64_t kNoLatencyTarget = UINT64_MAX;

  WriteWindow(uint32_t max_size, uint64_t latency_target_ns)
      : max_size_(max_size), latency_target_ns_(latency_target_ns) {}

  // Once it has returned false, it does so until begin_retries(), so that no write overtakes.
  bool has_room();
  void begin_retries() { has_waiting_ = false; }
  void entered(const Operation* write, uint64_t now_ns);
  void resolved(const Operation* write, bool met_large_values, uint64_t now_ns);

 private:
  static constexpr uint32_t kInitialSize = 16;

  void record_latency(uint64_t latency_ns);

  const uint32_t max_size_;
  const uint64_t latency_target_ns_;
  uint32_t size_ = kInitialSize;
  uint32_t in_flight_ = 0;
  bool has_waiting_ = false;
  const Operation* timed_ = nullptr;  // one write of each round
  uint64_t timed_since_ns_ = 0;
  bool is_slow_ = false;  // the last timed write missed the target
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_WRITE_WINDOW_H_
