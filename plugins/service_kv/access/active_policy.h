// The policy that a node enforces, and how far it can be trusted. Written on loop 0, read anywhere.
#ifndef GREY_SERVICE_KV_ACTIVE_POLICY_H_
#define GREY_SERVICE_KV_ACTIVE_POLICY_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "access/policy.h"

namespace grey::kv {

class ActivePolicy {
 public:
  // Changes with each publish(), so that callers lock only when the policy has changed.
  uint64_t version() const { return version_.load(std::memory_order_acquire); }
  std::shared_ptr<const Policy> get() const {
    const std::lock_guard lock(mutex_);
    return policy_;
  }
  void publish(std::shared_ptr<const Policy> policy) {
    const std::lock_guard lock(mutex_);
    policy_ = std::move(policy);
    version_.fetch_add(1, std::memory_order_release);
  }

  // The control group has confirmed the rules recently enough for every kind of request.
  bool is_confirmed(uint64_t now_ns) const { return now_ns < confirmed_until_ns.load(); }

  std::atomic<uint64_t> confirmed_until_ns{0};
  // Enforcement has just begun. Rules that are not enforced are not polled, so the last
  // confirmation may be old although the node is not cut off.
  std::atomic<uint64_t> enabling_until_ns{0};
  // The node has tried to confirm its rules since it started, and has some to go by.
  std::atomic<bool> loaded{false};
  // It has none: its copy is corrupt, or it has just been added to the cluster.
  std::atomic<bool> blind{false};

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Policy> policy_ = std::make_shared<Policy>(AccessRules{}, Operators{});
  std::atomic<uint64_t> version_{1};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACTIVE_POLICY_H_
