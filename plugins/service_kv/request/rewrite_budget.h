// Limits the large values that all leaders of a node rewrite at a time. No client's account covers
// them, because the request is small.
#ifndef GREY_SERVICE_KV_REQUEST_REWRITE_BUDGET_H_
#define GREY_SERVICE_KV_REQUEST_REWRITE_BUDGET_H_

#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>

namespace grey::kv {

// Any thread.
class RewriteBudget {
 public:
  explicit RewriteBudget(std::function<uint64_t()> limit) : limit_(std::move(limit)) {}

  uint64_t limit() const { return limit_(); }

  // The first shard that was refused goes next, as long as it keeps asking. One rewrite of any size
  // fits, and a shard that cannot commit only slows the others. `engine_admits` has the last word.
  template <typename Admits>
  bool try_acquire(const void* shard, uint64_t bytes, uint64_t now_ns, Admits engine_admits) {
    const std::lock_guard lock(mutex_);
    if (shard != next_shard_ && now_ns < turn_ends_ns_) return false;
    if (used_ != 0 && used_ + bytes > limit_() && now_ns < acquired_ns_ + kMaxGapNs) {
      next_shard_ = shard;
      turn_ends_ns_ = now_ns + kTurnNs;
      return false;
    }
    if (!engine_admits()) return false;
    used_ += bytes;
    acquired_ns_ = now_ns;
    turn_ends_ns_ = 0;
    return true;
  }
  void release(uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    used_ -= bytes;
  }

 private:
  static constexpr uint64_t kTurnNs = 250'000'000;
  static constexpr uint64_t kMaxGapNs = 1'500'000'000;

  const std::function<uint64_t()> limit_;
  std::mutex mutex_;
  uint64_t used_ = 0;
  uint64_t acquired_ns_ = 0;
  const void* next_shard_ = nullptr;
  uint64_t turn_ends_ns_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_REWRITE_BUDGET_H_
