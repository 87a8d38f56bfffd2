// Extends the service's protections to the work that an API plugin does itself. A request that is
// submitted through a KvCaller gets access control, rate limits, quotas and metrics without this.
#ifndef GREY_KV_ADMISSION_H_
#define GREY_KV_ADMISSION_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

// A write was refused because a key's prefix has reached its quota. A caller gets `no_space`
// instead, unless it has called KvAdmission::enable_quota_code().
inline constexpr KvCode kQuotaExceeded{81};

enum class KvBulkOutcome : uint32_t {
  started = 0,  // another report follows, unless the node crashes
  complete = 1,
  incomplete = 2,  // keys may remain
  unknown = 3,     // also, more keys than `deleted` may be gone
};

// Grows at the end only. Everything is borrowed until the call returns, and no string is null.
struct KvBulkDelete {
  uint32_t struct_size;
  KvBulkOutcome outcome;
  const char* identity;   // the caller's when it began; its token may have been revoked since
  const char* operation;  // its name in the audit log
  ByteView object;        // the prefix or database
  uint64_t deleted;       // acknowledged deletes so far
};

// Obtain it with query() on a KvCaller, whose reference count and loop it shares. A method that
// fails sets `message`, which stays valid until the next call to any interface of the caller. That
// argument must not be null.
class KvAdmission : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_admission/1";

  // Charges the results of later requests to `account`, a ConnectionMemory or MemoryAccount of the
  // caller's loop. The plugin may release it at any time. The time for which it is paused does not
  // count against deadlines. By default, and with null, callers share one account per loop.
  // So they do with an object that the service did not create, unless it forwards query().
  virtual void charge_to(Object* account) noexcept = 0;

  // Makes later writes that exceed a quota fail with kQuotaExceeded.
  virtual void enable_quota_code() noexcept = 0;

  // Counts requests that the plugin serves itself against the identity's rate limit. Returns `ok`,
  // or `busy` if they exceed it, as more than a second's allowance always does; none counts then.
  virtual KvCode count_requests(uint64_t requests, const char** message) noexcept = 0;
  // Cancels the count of requests that will be submitted again.
  virtual void refund_requests(uint64_t requests) noexcept = 0;

  // For work that continues after its permission check, such as a subscription. Returns `ok` unless
  // the node enforces access rules that it has not confirmed within `access_grace`. It then returns
  // `read_only`, or `starting` if the node has not loaded any.
  virtual KvCode check_rules(const char** message) noexcept = 0;
  // Changes whenever the caller's permissions may have changed; call KvCaller::check() again then.
  // It is never 0, and is cheap enough to call for each message.
  virtual uint64_t rules_generation() noexcept = 0;

  // Writes a bulk delete that the plugin runs as many requests to the audit log. The service may
  // merge an identity's frequent reports into a summary.
  virtual void record_bulk_delete(const KvBulkDelete* report) noexcept = 0;

 protected:
  ~KvAdmission() = default;
};

// Adds a plugin's own waits and work to the metric grey_request_latency_p99, which otherwise covers
// only the time in the service. Obtain it with query() on the KvService that the host hands out.
class KvLatency : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_latency/1";

  // Records the time from reading a request to having its response. `loop` is the current one.
  virtual void record(Loop* loop, uint64_t latency_ns) noexcept = 0;

 protected:
  ~KvLatency() = default;
};

}  // namespace grey

#endif  // GREY_KV_ADMISSION_H_
