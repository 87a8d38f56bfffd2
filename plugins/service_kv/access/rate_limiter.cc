#include "access/rate_limiter.h"

#include <algorithm>

namespace grey::kv {

bool RateBucket::take(uint32_t per_second, uint64_t now_ns, uint64_t burst_seconds,
                      uint64_t requests) {
  if (requests > per_second * burst_seconds) return false;
  const uint64_t cost_ns = kSecondNs / per_second * requests;
  uint64_t full_at_ns = full_at_ns_.load(std::memory_order_relaxed);
  while (true) {
    const uint64_t next_ns = std::max(full_at_ns, now_ns) + cost_ns;
    if (next_ns > now_ns + burst_seconds * kSecondNs) return false;
    if (full_at_ns_.compare_exchange_weak(full_at_ns, next_ns, std::memory_order_relaxed)) {
      return true;
    }
  }
}

void RateBucket::refund(uint32_t per_second, uint64_t requests) {
  const uint64_t cost_ns = kSecondNs / per_second * requests;
  uint64_t old_ns = full_at_ns_.load(std::memory_order_relaxed);
  while (!full_at_ns_.compare_exchange_weak(old_ns, old_ns - std::min(old_ns, cost_ns),
                                            std::memory_order_relaxed)) {
  }
}

std::shared_ptr<RateBucket> RateBuckets::of(const std::string& identity, uint64_t now_ns) {
  const std::lock_guard lock(mutex_);
  if (buckets_.size() >= prune_at_) {
    std::erase_if(buckets_, [now_ns](const auto& each) {
      return each.second.use_count() == 1 && each.second->is_full(now_ns);
    });
    prune_at_ = std::max(prune_at_, 2 * buckets_.size());
  }
  std::shared_ptr<RateBucket>& bucket = buckets_[identity];
  if (!bucket) bucket = std::make_shared<RateBucket>();
  return bucket;
}

}  // namespace grey::kv
