// The low-level form of grey/client_memory.h, for the same budgets. Claims need no allocation, so
// the library grey::common uses it for pipelined protocols. Prefer that library or
// grey/client_memory.h to calling it directly.
#ifndef GREY_MEMORY_ACCOUNT_H_
#define GREY_MEMORY_ACCOUNT_H_

#include <cstdint>

#include "grey/client_memory.h"

namespace grey {

// Frozen. The memory of one request, in storage that its holder provides. The holder zeroes it and
// sets `kind` before opening it, and may then read `bytes` and `waiter`. The other fields are
// scratch space for the account, and their contents are unspecified.
struct MemoryClaim {
  ClaimKind kind = ClaimKind::independent;
  uint64_t bytes = 0;
  MemoryWaiter* waiter = nullptr;  // while it waits
  uint64_t wanted_bytes = 0;
  uint64_t expires_ns = 0;
  MemoryClaim* previous = nullptr;
  MemoryClaim* next = nullptr;
};

// Frozen. What a connection holds outside its claims; see MemoryUsage.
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
// and claims may be released anywhere. Methods that ask a question return 1 for yes and 0 for no.
class MemoryAccount : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.memory_account/1";

  // The size of the loop's whole budget.
  virtual uint64_t limit_bytes() noexcept = 0;

  // Replaces the previous report. It is copied.
  virtual void report(const ConnectionLoad* load) noexcept = 0;
  // The client has gone, so claims no longer wait.
  virtual void disconnect() noexcept = 0;
  // Whether ConnectionLoad::is_blocked currently stops its claims from growing.
  virtual uint32_t is_paused() noexcept = 0;
  // Whether the connection may start work that could as well wait.
  virtual uint32_t has_space() noexcept = 0;
  // Whether it may buffer what cannot wait, because the alternative is to disconnect the client.
  virtual uint32_t may_buffer() noexcept = 0;
  // Whether a connection with so many requests in flight may start another. If not, it asks again
  // when one ends and when `waiter` runs, which is its turn. The waiter is borrowed until then, or
  // until disconnect(). Without one, a connection that has no request may always start one. Always
  // pass the same waiter, and call disconnect() before the last release.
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

  // A claim must be closed, and must not move before that. Closing cancels its wait silently. Keep
  // a reference to the account while a claim is open.
  virtual void open(MemoryClaim* claim) noexcept = 0;
  virtual void close(MemoryClaim* claim) noexcept = 0;
  // Sets the size unconditionally: for memory that is held already, or is bounded by other means.
  virtual void resize(MemoryClaim* claim, uint64_t bytes) noexcept = 0;
  // As MemoryReservation::try_resize().
  virtual uint32_t try_resize(MemoryClaim* claim, uint64_t bytes) noexcept = 0;
  // For a result that cannot be produced again: it passes the queue, and ignores a pause.
  virtual uint32_t try_resize_first(MemoryClaim* claim, uint64_t bytes) noexcept = 0;
  // As MemoryReservation::wait().
  virtual void wait(MemoryClaim* claim, uint64_t bytes, uint64_t timeout_ns,
                    MemoryWaiter* waiter) noexcept = 0;

  // The size of recent results. Reserving it in advance saves an attempt; no bound depends on it.
  virtual uint64_t recent_result_bytes() noexcept = 0;
  virtual void note_result(uint64_t bytes) noexcept = 0;

 protected:
  ~MemoryAccount() = default;
};

// Obtain it like MemoryBudgets. The service outlives all accounts.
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

}  // namespace grey

#endif  // GREY_MEMORY_ACCOUNT_H_
