// Fakes of grey/client_memory.h and grey/memory_account.h. They have no policy and no timeouts: the
// test decides what fits, and when a wait ends.
#ifndef GREY_TESTKIT_FAKE_MEMORY_H_
#define GREY_TESTKIT_FAKE_MEMORY_H_

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "grey/memory_account.h"
#include "grey/testkit/extensible.h"

namespace grey::testkit {

// What an account responds with.
struct FakeMemoryState {
  uint64_t limit_bytes = 64 << 20;
  bool is_full = false;  // nothing may grow, be buffered or be pipelined
  bool starves_others = false;
  bool is_overloaded = false;
};

class FakeMemoryAccount final : public HandedOut<MemoryAccount> {
 public:
  uint64_t limit_bytes() noexcept override { return state.limit_bytes; }
  void report(const ConnectionLoad* reported) noexcept override { load = *reported; }
  void disconnect() noexcept override {
    is_disconnected = true;
    turn = nullptr;
  }
  uint32_t is_paused() noexcept override {
    const auto is_shared = [](MemoryClaim* claim) { return claim->kind == ClaimKind::shared; };
    return load.is_blocked != 0 && !is_disconnected &&
           std::none_of(claims.begin(), claims.end(), is_shared);
  }
  uint32_t has_space() noexcept override { return !state.is_full; }
  uint32_t may_buffer() noexcept override { return !state.is_full; }
  uint32_t may_pipeline(uint32_t requests, Task* waiter) noexcept override {
    const bool may = requests == 0 || !state.is_full;
    turn = may ? nullptr : waiter;
    return may;
  }
  uint32_t is_overloaded() noexcept override { return state.is_overloaded; }
  uint32_t may_keep(uint64_t bytes) noexcept override {
    return !state.is_full || bytes <= 2 * claimed_bytes();
  }
  uint32_t may_retain(uint64_t total_bytes) noexcept override {
    return !state.is_full || total_bytes <= load.retained_bytes;
  }
  uint32_t starves_others() noexcept override { return state.starves_others; }

  void open(MemoryClaim* claim) noexcept override { claims.push_back(claim); }
  void close(MemoryClaim* claim) noexcept override {
    std::erase(claims, claim);
    claim->bytes = 0;
    claim->waiter = nullptr;
  }
  void resize(MemoryClaim* claim, uint64_t bytes) noexcept override { claim->bytes = bytes; }
  uint32_t try_resize(MemoryClaim* claim, uint64_t bytes) noexcept override {
    return bytes > claim->bytes && is_paused() != 0 ? 0 : try_resize_first(claim, bytes);
  }
  uint32_t try_resize_first(MemoryClaim* claim, uint64_t bytes) noexcept override {
    if (bytes > claim->bytes && state.is_full) return 0;
    claim->bytes = bytes;
    return 1;
  }
  void wait(MemoryClaim* claim, uint64_t bytes, uint64_t, MemoryWaiter* waiter) noexcept override {
    claim->wanted_bytes = bytes;
    claim->waiter = waiter;
  }
  uint64_t recent_result_bytes() noexcept override { return result_bytes; }
  void note_result(uint64_t bytes) noexcept override { result_bytes = bytes; }

  // Ends the wait of the oldest claim that has one. False: there is none.
  bool end_wait(bool granted) {
    for (MemoryClaim* claim : claims) {
      if (!claim->waiter) continue;
      if (granted) claim->bytes = claim->wanted_bytes;
      std::exchange(claim->waiter, nullptr)->memory_ready(granted ? 1 : 0);
      return true;
    }
    return false;
  }
  uint64_t claimed_bytes() const {
    uint64_t sum = 0;
    for (const MemoryClaim* claim : claims) sum += claim->bytes;
    return sum;
  }

  FakeMemoryState state;
  ConnectionLoad load;               // the last report
  std::vector<MemoryClaim*> claims;  // the open ones
  Task* turn = nullptr;              // of a refused request, for the test to run
  uint64_t result_bytes = 0;
  bool is_disconnected = false;
};

class FakeMemoryReservation final : public HandedOut<MemoryReservation> {
 public:
  FakeMemoryReservation(MemoryAccount* account, ClaimKind kind)
      : account_(account), claim_{.kind = kind} {
    account_->open(&claim_);
  }
  void release() noexcept override {
    HandedOut::release();
    if (is_released()) account_->close(&claim_);
  }
  uint64_t bytes() noexcept override { return claim_.bytes; }
  uint32_t try_resize(uint64_t size) noexcept override {
    return account_->try_resize(&claim_, size);
  }
  void wait(uint64_t size, uint64_t timeout_ns, MemoryWaiter* waiter) noexcept override {
    account_->wait(&claim_, size, timeout_ns, waiter);
  }

 private:
  MemoryAccount* const account_;
  MemoryClaim claim_;
};

// The test controls and inspects it through `account`, where a reservation is a claim.
class FakeConnectionMemory final : public HandedOut<ConnectionMemory> {
 public:
  void release() noexcept override {
    HandedOut::release();
    if (!is_released()) return;
    account.disconnect();
    account.load = {};
  }
  uint64_t limit_bytes() noexcept override { return account.limit_bytes(); }
  void report(const MemoryUsage* usage) noexcept override {
    account.load = {usage->bytes,    usage->response_bytes, usage->retained_bytes,
                    usage->requests, usage->is_blocked,     usage->is_half_closed};
  }
  MemoryReservation* reserve(ClaimKind kind) noexcept override {
    return &reservations_.emplace_back(&account, kind);
  }
  uint32_t may_start(uint32_t requests, Task* turn) noexcept override {
    return account.may_pipeline(requests, turn);
  }
  uint32_t may_buffer() noexcept override { return account.may_buffer(); }
  uint32_t may_retain(uint64_t total_bytes) noexcept override {
    return account.may_retain(total_bytes);
  }
  uint32_t starves_others() noexcept override { return account.starves_others(); }

  FakeMemoryAccount account;

 private:
  std::deque<FakeMemoryReservation> reservations_;
};

template <typename Interface, typename Account>
class FakeBudgetsOf final : public Service<Interface> {
 public:
  void contribute(uint64_t bytes) noexcept override { contributed_bytes += bytes; }
  Account* open_account(Loop*) noexcept override { return &opened.emplace_back(); }

  uint64_t contributed_bytes = 0;
  std::deque<Account> opened;
};

using FakeMemoryBudgets = FakeBudgetsOf<MemoryBudgets, FakeConnectionMemory>;
using FakeClientMemory = FakeBudgetsOf<ClientMemory, FakeMemoryAccount>;

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_MEMORY_H_
