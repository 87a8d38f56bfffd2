// Charges the keys of one loop's watches to its client memory, in the pool of what idle clients
// keep.
#ifndef GREY_SERVICE_KV_ACCESS_WATCH_KEY_MEMORY_H_
#define GREY_SERVICE_KV_ACCESS_WATCH_KEY_MEMORY_H_

#include <cstdint>

#include "grey/common/memory_budget.h"

namespace grey::kv {

// On its loop. The budget outlives it.
class WatchKeyMemory {
 public:
  explicit WatchKeyMemory(MemoryBudget* budget) : budget_(budget) {}

  // Short keys always fit, because max_watches bounds their sum.
  bool try_acquire(uint64_t bytes) {
    constexpr uint64_t kShortKeyBytes = 1 << 10;
    if (!account_) account_ = budget_->open_account();
    if (bytes > kShortKeyBytes && account_->may_retain(bytes_ + bytes) == 0) return false;
    set_bytes(bytes_ + bytes);
    return true;
  }
  void release(uint64_t bytes) { set_bytes(bytes_ - bytes); }

 private:
  void set_bytes(uint64_t bytes) {
    bytes_ = bytes;
    const ConnectionLoad load{.retained_bytes = bytes};
    account_->report(&load);
  }

  MemoryBudget* budget_;
  Ref<MemoryAccount> account_;
  uint64_t bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_WATCH_KEY_MEMORY_H_
