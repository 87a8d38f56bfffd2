// The interfaces through which the API plugins and the service charge one memory budget per event
// loop (docs/architecture.md, "Admission"). memory_hold.h is the convenient way to use a claim.
#ifndef GREY_COMMON_CLIENT_MEMORY_H_
#define GREY_COMMON_CLIENT_MEMORY_H_

#include <cstdint>

#include "grey/loop.h"
#include "grey/object.h"

namespace grey {

enum class ClaimKind : uint32_t {
  independent,
  // Its response is sent after those of the account's earlier claims of this kind. Only the oldest
  // may use the last of the budget, because the others cannot release anything before it has ended.
  ordered,
  // Other clients wait for its request, so the account is not paused while it is open.
  shared,
};

class MemoryWaiter {
 public:
  // 0: the timeout has expired or the client has gone, and the claim keeps its size.
  virtual void memory_ready(uint32_t granted) noexcept = 0;

 protected:
  ~MemoryWaiter() = default;
};

// The memory of one request. The holder sets `kind` before opening it; the account owns the rest.
struct MemoryClaim {
  ClaimKind kind = ClaimKind::independent;
  uint64_t bytes = 0;
  MemoryWaiter* waiter = nullptr;  // while it waits
  uint64_t wanted_bytes = 0;
  uint64_t expires_ns = 0;  // of a clock that stops while the account is paused
  MemoryClaim* previous = nullptr;
  MemoryClaim* next = nullptr;
};

// What a connection holds outside its claims.
struct ConnectionLoad {
  uint64_t bytes = 0;           // of requests and responses
  uint64_t response_bytes = 0;  // of those: responses that wait for an earlier one
  uint64_t retained_bytes = 0;  // kept between requests, such as subscriptions
  uint32_t requests = 0;
  uint32_t is_blocked = 0;  // the client does not read its responses, which pauses the account
  // The client has closed its side. It has probably gone, so its claims do not queue behind others.
  uint32_t is_half_closed = 0;
};

// One client's share of its loop's budget. Only on that loop, except that an account without load
// and claims may be released anywhere.
class MemoryAccount : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.memory_account/1";

  // Of the whole budget.
  virtual uint64_t limit_bytes() noexcept = 0;

  virtual void report(const ConnectionLoad* load) noexcept = 0;
  // The client has gone, so claims no longer wait.
  virtual void disconnect() noexcept = 0;
  virtual uint32_t is_paused() noexcept = 0;
  // Whether the connection may start work that could as well wait.
  virtual uint32_t has_space() noexcept = 0;
  // Whether it may buffer what cannot wait, because the alternative is to disconnect the client.
  virtual uint32_t may_buffer() noexcept = 0;
  // Whether a connection with so many requests in flight may start another. If not, it asks again
  // when one ends and when `waiter` runs, which is its turn. The waiter is borrowed until then, or
  // until disconnect(). Without one, a connection that has no request may always start one.
  virtual uint32_t may_pipeline(uint32_t requests, Task* waiter) noexcept = 0;
  // Whether requests that have waited long in a pipeline should be refused.
  virtual uint32_t is_overloaded() noexcept = 0;
  // Whether it may keep a response of this size, into which its claims are about to turn. Encoding
  // may double their size without further permission.
  virtual uint32_t may_keep(uint64_t bytes) noexcept = 0;
  // Whether its retained bytes may grow to this total.
  virtual uint32_t may_retain(uint64_t total_bytes) noexcept = 0;
  // Whether it holds memory for which another client has waited long or was just refused.
  virtual uint32_t starves_others() noexcept = 0;

  // A claim must be closed, and must not move before that. Closing cancels its wait silently.
  virtual void open(MemoryClaim* claim) noexcept = 0;
  virtual void close(MemoryClaim* claim) noexcept = 0;
  // For memory that is held already, or whose total is bounded by other means.
  virtual void resize(MemoryClaim* claim, uint64_t bytes) noexcept = 0;
  virtual uint32_t try_resize(MemoryClaim* claim, uint64_t bytes) noexcept = 0;
  // For a result that cannot be produced again: it passes the queue, and ignores a pause.
  virtual uint32_t try_resize_first(MemoryClaim* claim, uint64_t bytes) noexcept = 0;
  // Calls the waiter once, never inside a call to the account.
  virtual void wait(MemoryClaim* claim, uint64_t bytes, uint64_t timeout_ns,
                    MemoryWaiter* waiter) noexcept = 0;

  // The size of recent results. Reserving it in advance saves an attempt; no bound depends on it.
  virtual uint64_t recent_result_bytes() noexcept = 0;
  virtual void note_result(uint64_t bytes) noexcept = 0;

 protected:
  ~MemoryAccount() = default;
};

// An optional interface of the key-value service, which outlives all accounts.
class ClientMemory : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.client_memory/1";

  // Adds a plugin's buffer_limit, divided among the loops. Any thread.
  virtual void contribute(uint64_t bytes) noexcept = 0;
  // On `loop`. The caller gets one reference.
  virtual MemoryAccount* open_account(Loop* loop) noexcept = 0;

 protected:
  ~ClientMemory() = default;
};

// An optional interface of KvCaller. Callers that do not use it share one account per loop.
class KvAccounting : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_accounting/1";

  // Later requests are charged to the account, which is retained. The time for which it is paused
  // does not count against their deadlines.
  virtual void charge_to(MemoryAccount* account) noexcept = 0;

 protected:
  ~KvAccounting() = default;
};

}  // namespace grey

#endif  // GREY_COMMON_CLIENT_MEMORY_H_
