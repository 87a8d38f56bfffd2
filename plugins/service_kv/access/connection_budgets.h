// Implements grey/client_memory.h with the low-level accounts of grey/memory_account.h.
#ifndef GREY_SERVICE_KV_CONNECTION_BUDGETS_H_
#define GREY_SERVICE_KV_CONNECTION_BUDGETS_H_

#include <cstdint>

#include "grey/glue/plugin.h"
#include "grey/memory_account.h"

namespace grey::kv {

// Its references are those of `owner`, which also owns `memory`.
class ConnectionBudgets final : public InterfaceOf<MemoryBudgets> {
 public:
  ConnectionBudgets(Object* owner, ClientMemory* memory) : InterfaceOf(owner), memory_(memory) {}

  void contribute(uint64_t bytes) noexcept override { memory_->contribute(bytes); }
  // The result's query() also returns the MemoryAccount behind it.
  ConnectionMemory* open_account(Loop* loop) noexcept override;

 private:
  ClientMemory* const memory_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONNECTION_BUDGETS_H_
