// The memory that the clients of one event loop may make the node hold, and who gets it next.
//
// Large holders share the limit, first come, first served. Small ones have an allowance beside it,
// so that no flood of large requests stops them. One account at a time may overdraw, so requests
// that hold some memory and wait for more cannot deadlock. A connection's oldest request that
// outgrows a large grant goes to the front of the queue, so that one of a burst completes early.
#ifndef GREY_COMMON_MEMORY_BUDGET_H_
#define GREY_COMMON_MEMORY_BUDGET_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <vector>

#include "grey/common/client_memory.h"
#include "grey/glue/plugin.h"
#include "grey/host.h"

namespace grey {

class PipelineWindow;

// Sums what accounts hold, separately for the small holders.
class MemoryPool {
 public:
  static constexpr uint64_t kSmallHolderBytes = 1 << 20;

  // An account that held `from` bytes now holds `to`.
  void change(uint64_t from, uint64_t to) {
    used_ += to - from;
    small_ += (to <= kSmallHolderBytes ? to : 0) - (from <= kSmallHolderBytes ? from : 0);
  }
  // Whether an account may grow from `from` to `to` within the small holders' allowance.
  bool spares(uint64_t from, uint64_t to, uint64_t limit) const;

  uint64_t used() const { return used_; }
  uint64_t small() const { return small_; }

 private:
  uint64_t used_ = 0;
  uint64_t small_ = 0;
};

// On its loop, unless a method says otherwise. It outlives its accounts.
class MemoryBudget final : private Task {
 public:
  MemoryBudget(Loop* loop, uint64_t limit_bytes);
  ~MemoryBudget();

  Ref<MemoryAccount> open_account();

  // Of requests and responses.
  uint64_t traffic_bytes() const { return traffic_.used(); }

  // These three on any thread.
  void set_limit(uint64_t bytes) { limit_.store(bytes, std::memory_order_relaxed); }
  uint64_t limit() const { return limit_.load(std::memory_order_relaxed); }
  uint64_t used() const { return total_.load(std::memory_order_relaxed); }

 private:
  class Account;
  struct Decision {
    MemoryClaim* claim;  // null: it was closed meanwhile
    bool granted;
  };

  bool admits(Account* account, uint64_t more_bytes, bool is_next);
  void changed(const Account* account);
  void wake();
  void run() noexcept override;

  Loop* const loop_;
  std::atomic<uint64_t> limit_;
  std::atomic<uint64_t> total_{0};
  MemoryPool traffic_;
  MemoryPool retained_;  // has its own limit, so that idle clients never block requests
  const std::unique_ptr<PipelineWindow> window_;

  Account* overdrawn_ = nullptr;  // until it is back at overdrawn_from_
  uint64_t overdrawn_from_ = 0;

  std::list<Account*> waiting_;    // in the order of service
  bool has_queue_ = false;         // a claim waits for the budget, not just for its own client
  uint64_t starved_until_ns_ = 0;  // after a claim was refused for lack of memory
  std::deque<Decision> decisions_;
  Ref<Timer> timer_;  // only while claims wait
  bool is_wake_due_ = false;
};

// The budgets of all loops.
class NodeMemory final : public Implements<ClientMemory> {
 public:
  explicit NodeMemory(Host* host);

  void contribute(uint64_t bytes) noexcept override;
  MemoryAccount* open_account(Loop* loop) noexcept override;

  MemoryBudget* of_loop(uint32_t index) const { return budgets_[index].get(); }

 private:
  const uint64_t min_loop_bytes_;
  std::atomic<uint64_t> contributed_{0};
  std::vector<std::unique_ptr<MemoryBudget>> budgets_;
};

// For an API plugin's start(): the service's budgets, or new ones if it has none. Contributes the
// plugin's option buffer_limit.
Ref<ClientMemory> join_client_memory(Host* host, Object* service);
// That option's value.
uint64_t buffer_limit_bytes(Host* host);
// Does nothing unless the caller, which may be null, has KvAdmission.
void charge_caller_to(Object* caller, MemoryAccount* account);

}  // namespace grey

#endif  // GREY_COMMON_MEMORY_BUDGET_H_
