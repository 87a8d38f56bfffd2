#include "access/connection_budgets.h"

#include <utility>

#include "grey/glue/ref.h"

namespace grey::kv {
namespace {

class AccountReservation final : public Implements<MemoryReservation> {
 public:
  AccountReservation(Ref<MemoryAccount> account, ClaimKind kind)
      : account_(std::move(account)), claim_{.kind = kind} {
    account_->open(&claim_);
  }

  uint64_t bytes() noexcept override { return claim_.bytes; }
  uint32_t try_resize(uint64_t bytes) noexcept override {
    return account_->try_resize(&claim_, bytes);
  }
  void wait(uint64_t bytes, uint64_t timeout_ns, MemoryWaiter* waiter) noexcept override {
    assert(!claim_.waiter);
    account_->wait(&claim_, bytes, timeout_ns, waiter);
  }

 private:
  ~AccountReservation() override { account_->close(&claim_); }

  const Ref<MemoryAccount> account_;
  MemoryClaim claim_;
};

class ConnectionAccount final : public Implements<ConnectionMemory> {
 public:
  explicit ConnectionAccount(Ref<MemoryAccount> account) : account_(std::move(account)) {}

  Object* query(const char* interface_id) noexcept override {
    Object* found = Implements::query(interface_id);
    return found ? found : account_->query(interface_id);
  }

  uint64_t limit_bytes() noexcept override { return account_->limit_bytes(); }
  void report(const MemoryUsage* usage) noexcept override {
    const ConnectionLoad load{.bytes = usage->bytes,
                              .response_bytes = usage->response_bytes,
                              .retained_bytes = usage->retained_bytes,
                              .requests = usage->requests,
                              .is_blocked = usage->is_blocked,
                              .is_half_closed = usage->is_half_closed};
    account_->report(&load);
  }
  MemoryReservation* reserve(ClaimKind kind) noexcept override {
    return make_ref<AccountReservation>(account_, kind).detach();
  }
  uint32_t may_start(uint32_t requests, Task* turn) noexcept override {
    return account_->may_pipeline(requests, turn);
  }
  uint32_t may_buffer() noexcept override { return account_->may_buffer(); }
  uint32_t may_retain(uint64_t total_bytes) noexcept override {
    return account_->may_retain(total_bytes);
  }
  uint32_t starves_others() noexcept override { return account_->starves_others(); }

 private:
  // Requests in flight and reservations keep the account itself alive.
  ~ConnectionAccount() override {
    account_->disconnect();
    const ConnectionLoad nothing;
    account_->report(&nothing);
  }

  const Ref<MemoryAccount> account_;
};

}  // namespace

ConnectionMemory* ConnectionBudgets::open_account(Loop* loop) noexcept {
  auto account = Ref<MemoryAccount>::adopt(memory_->open_account(loop));
  return make_ref<ConnectionAccount>(std::move(account)).detach();
}

}  // namespace grey::kv
