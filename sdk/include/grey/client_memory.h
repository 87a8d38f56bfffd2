// Memory accounting for client APIs. Each event loop has one budget, which all API plugins and the
// service share, and each connection has an account in it. A plugin reports what a connection
// holds, and reserves memory before it reads a large request. The service charges the results of
// requests to the same account; see KvAdmission::charge_to().
#ifndef GREY_CLIENT_MEMORY_H_
#define GREY_CLIENT_MEMORY_H_

#include <cstdint>

#include "grey/loop.h"
#include "grey/object.h"

namespace grey {

enum class ClaimKind : uint32_t {
  independent,
  // Its response is sent after those of the account's earlier claims of this kind. Only the oldest
  // may use the last of the budget, because the others cannot release anything before it has ended.
  // It times out only once it is the oldest.
  ordered,
  // Other clients wait for its request, so the account is not paused while it is open. It
  // ignores a half-closed connection, and can be granted after the client has gone.
  shared,
};

class MemoryWaiter {
 public:
  // Called on the account's loop. 1: the memory is now reserved. 0: the timeout has expired, too
  // many requests are waiting or the client has gone; the reserved size has not changed.
  virtual void memory_ready(uint32_t granted) noexcept = 0;

 protected:
  ~MemoryWaiter() = default;
};

// What a connection holds outside its reservations. Grows at the end only.
struct MemoryUsage {
  uint32_t struct_size;
  uint32_t requests;        // in flight
  uint64_t bytes;           // of buffered requests and unsent responses
  uint64_t response_bytes;  // the part of `bytes` in responses that wait for an earlier one
  uint64_t retained_bytes;  // kept between requests, such as subscriptions; not part of `bytes`
  // 1: the client does not read its responses. That pauses the account: its reservations cannot
  // grow beyond 512 bytes, and their timeouts stop.
  uint32_t is_blocked;
  // 1: the client has closed its side, so its reservations fail instead of queueing behind others.
  uint32_t is_half_closed;
};

// The memory of one request. Use and release it on its account's loop. Releasing it returns the
// memory, and cancels a wait without calling the waiter. Reserve three times the size of a write:
// the node holds it as received, as a log entry and while it is applied.
class MemoryReservation : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.memory_reservation/1";

  virtual uint64_t bytes() noexcept = 0;
  // Sets the size and returns 1 if the budget allows that now. Otherwise it changes nothing and
  // returns 0. Shrinking always succeeds.
  virtual uint32_t try_resize(uint64_t bytes) noexcept = 0;
  // Sets the size when the budget allows it, and then calls `waiter`: once, and never inside a call
  // to the account or a reservation. The waiter is borrowed until then, and may release the
  // reservation. Meanwhile, call neither wait() nor try_resize().
  virtual void wait(uint64_t bytes, uint64_t timeout_ns, MemoryWaiter* waiter) noexcept = 0;

 protected:
  ~MemoryReservation() = default;
};

// One connection's account. Use and release it on its loop, before the plugin has stopped.
// Releasing it means that the client has gone: the reported usage is returned to the budget, and
// waiting reservations fail. Methods that ask a question return 1 for yes and 0 for no.
class ConnectionMemory : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.memory_account/2";

  // The size of the loop's whole budget.
  virtual uint64_t limit_bytes() noexcept = 0;
  // Replaces the previous report. It is copied, and accepted even if it exceeds the budget.
  virtual void report(const MemoryUsage* usage) noexcept = 0;
  // Returns an empty reservation with one reference. It may outlive the account, but not the
  // plugin's stop().
  virtual MemoryReservation* reserve(ClaimKind kind) noexcept = 0;
  // Whether a connection with `requests` in flight may start another. If not, ask again when one
  // ends and when `turn` runs. `turn` is borrowed until it runs or the account is released. If it
  // is null, a connection without requests may always start one. An account queues one task at a
  // time, which null or a later yes may cancel, so always pass the same one.
  virtual uint32_t may_start(uint32_t requests, Task* turn) noexcept = 0;
  // Whether the connection may buffer data that cannot wait, such as a published message. If not,
  // disconnect the client.
  virtual uint32_t may_buffer() noexcept = 0;
  // Whether MemoryUsage::retained_bytes may grow to this total. If not, refuse the request.
  virtual uint32_t may_retain(uint64_t total_bytes) noexcept = 0;
  // Whether the account holds memory for which other clients have waited long. If so, disconnect
  // the client unless it is making progress.
  virtual uint32_t starves_others() noexcept = 0;

 protected:
  ~ConnectionMemory() = default;
};

// The budgets of all loops. Obtain the interface with query() on the KvService that the host hands
// out, from the plugin's start() on.
class MemoryBudgets : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.client_memory/2";

  // Adds `bytes` until the node stops. Each loop's budget is its share of all contributions, but at
  // least four of the largest requests. Any thread.
  virtual void contribute(uint64_t bytes) noexcept = 0;
  // Returns a new account with one reference. `loop` is the current one.
  virtual ConnectionMemory* open_account(Loop* loop) noexcept = 0;

 protected:
  ~MemoryBudgets() = default;
};

}  // namespace grey

#endif  // GREY_CLIENT_MEMORY_H_
