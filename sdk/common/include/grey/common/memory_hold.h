// Owns a claim on a client's memory account, and releases it when it is destroyed.
#ifndef GREY_COMMON_MEMORY_HOLD_H_
#define GREY_COMMON_MEMORY_HOLD_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "grey/common/client_memory.h"
#include "grey/glue/ref.h"

namespace grey {

// A large request is held about so many times: as received, as a log entry and while it is applied.
inline constexpr uint64_t kCopiesOfRequest = 3;

// On the account's loop. See MemoryAccount for the methods, which need an open hold.
class MemoryHold final : private MemoryWaiter {
 public:
  MemoryHold() = default;
  MemoryHold(const MemoryHold&) = delete;
  MemoryHold& operator=(const MemoryHold&) = delete;
  ~MemoryHold() { close(); }

  void open(MemoryAccount* account, ClaimKind kind = ClaimKind::independent) {
    close();
    account_ = Ref<MemoryAccount>::share(account);
    claim_.kind = kind;
    account_->open(&claim_);
  }
  void close() {
    if (account_) std::exchange(account_, {})->close(&claim_);
  }

  MemoryAccount* account() const { return account_.get(); }  // null unless it is open
  uint64_t bytes() const { return claim_.bytes; }
  bool is_waiting() const { return claim_.waiter != nullptr; }

  void resize(uint64_t bytes) { account_->resize(&claim_, bytes); }
  [[nodiscard]] bool try_resize(uint64_t bytes) {
    return account_->try_resize(&claim_, bytes) != 0;
  }
  [[nodiscard]] bool try_resize_first(uint64_t bytes) {
    return account_->try_resize_first(&claim_, bytes) != 0;
  }
  // `done` may destroy the hold.
  void wait(uint64_t bytes, uint64_t timeout_ns, std::function<void(bool granted)> done) {
    done_ = std::move(done);
    account_->wait(&claim_, bytes, timeout_ns, this);
  }

 private:
  void memory_ready(uint32_t granted) noexcept override {
    std::exchange(done_, nullptr)(granted != 0);
  }

  Ref<MemoryAccount> account_;
  MemoryClaim claim_;
  std::function<void(bool)> done_;
};

}  // namespace grey

#endif  // GREY_COMMON_MEMORY_HOLD_H_
