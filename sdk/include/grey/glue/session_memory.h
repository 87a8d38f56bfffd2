// One connection's memory account, and the reservation for its current request.
#ifndef GREY_GLUE_SESSION_MEMORY_H_
#define GREY_GLUE_SESSION_MEMORY_H_

#include <algorithm>
#include <functional>
#include <utility>

#include "grey/client_memory.h"
#include "grey/glue/ref.h"

namespace grey {

// Use it on its loop. With null `budgets` it grants everything.
class SessionMemory final : private MemoryWaiter {
 public:
  // A request exists in the plugin, in the log and in the messages to the replicas.
  static constexpr uint64_t kRequestCopies = 3;
  static constexpr uint64_t kWaitNs = 10'000'000'000;

  SessionMemory(MemoryBudgets* budgets, Loop* loop, std::function<void(bool granted)> wait_ended)
      : account_(Ref<ConnectionMemory>::adopt(budgets ? budgets->open_account(loop) : nullptr)),
        wait_ended_(std::move(wait_ended)) {}
  SessionMemory(const SessionMemory&) = delete;
  SessionMemory& operator=(const SessionMemory&) = delete;

  // Reserves memory for a request of this size. False: it is waiting, and `wait_ended` will run.
  bool reserve(uint64_t request_bytes) {
    if (is_waiting_) return false;
    if (!account_ || request_bytes <= reserved_request_bytes()) return true;
    if (!reservation_) {
      reservation_ = Ref<MemoryReservation>::adopt(account_->reserve(ClaimKind::independent));
    }
    // Geometric growth keeps a request that arrives in pieces from queueing for each of them.
    const uint64_t bytes = std::max(kRequestCopies * request_bytes, reservation_->bytes() * 5 / 4);
    if (reservation_->try_resize(bytes) != 0) return true;
    is_waiting_ = true;
    reservation_->wait(bytes, kWaitNs, this);
    return false;
  }
  // Returns the reservation to the budget, and cancels a wait.
  void release() {
    reservation_ = {};
    is_waiting_ = false;
  }
  // Closes the account. The reservation stays until release() or destruction.
  void disconnect() { account_ = {}; }

  void report(const MemoryUsage& usage) {
    if (account_) account_->report(&usage);
  }

  ConnectionMemory* account() const { return account_.get(); }
  bool is_waiting() const { return is_waiting_; }
  uint64_t reserved_bytes() const { return reservation_ ? reservation_->bytes() : 0; }
  bool may_buffer() const { return !account_ || account_->may_buffer() != 0; }
  bool starves_others() const { return account_ && account_->starves_others() != 0; }

 private:
  uint64_t reserved_request_bytes() const { return reserved_bytes() / kRequestCopies; }

  void memory_ready(uint32_t granted) noexcept override {
    is_waiting_ = false;
    wait_ended_(granted != 0);
  }

  Ref<ConnectionMemory> account_;
  Ref<MemoryReservation> reservation_;
  const std::function<void(bool)> wait_ended_;
  bool is_waiting_ = false;
};

}  // namespace grey

#endif  // GREY_GLUE_SESSION_MEMORY_H_
