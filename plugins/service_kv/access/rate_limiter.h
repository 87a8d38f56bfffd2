// Rate limits per identity, shared by all loops of a node.
#ifndef GREY_SERVICE_KV_RATE_LIMITER_H_
#define GREY_SERVICE_KV_RATE_LIMITER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace grey::kv {

// A token bucket that holds one second of requests, kept as the time at which it is full again.
// Any thread.
class RateBucket {
 public:
  // Takes all `requests` or none from a bucket that refills at `per_second`, which must not be 0.
  bool take(uint32_t per_second, uint64_t now_ns, uint64_t burst_seconds = 1,
            uint64_t requests = 1);
  // Undoes a take().
  void refund(uint32_t per_second, uint64_t requests);
  bool is_full(uint64_t now_ns) const { return full_at_ns_.load() <= now_ns; }

 private:
  static constexpr uint64_t kSecondNs = 1'000'000'000;

  std::atomic<uint64_t> full_at_ns_{0};
};

// Any thread.
class RateBuckets {
 public:
  // The same bucket for all connections of an identity, so that reconnecting gains nothing.
  std::shared_ptr<RateBucket> of(const std::string& identity, uint64_t now_ns);

 private:
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<RateBucket>> buckets_;
  size_t prune_at_ = 1024;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RATE_LIMITER_H_
