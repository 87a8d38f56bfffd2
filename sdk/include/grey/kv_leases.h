// Leases, for client APIs: keys in any shards that are deleted when one TTL passes without a
// keep-alive. Obtain the interface with query() on KvService or KvCaller. It needs feature level 3;
// below it, the code is not_implemented.
//
// A put, add or append of a transaction attaches its key through KvTxnOperation::lease, which
// excludes `ttl_ms`. If a lease in either branch does not exist, the transaction's code is
// condition_failed and nothing is written. If the lease ends while the transaction is in flight,
// the operation's code is condition_failed. A later write without the lease or kKeepTtl detaches
// the key. Reads report the lease's whole TTL as the TTL of an attached key.
#ifndef GREY_KV_LEASES_H_
#define GREY_KV_LEASES_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

inline constexpr uint64_t kMinLeaseTtlMs = 1'000;
inline constexpr uint64_t kMaxLeaseTtlMs = 86'400'000;

enum class KvLeaseVerb : uint32_t {
  grant = 0,
  keep_alive = 1,  // restarts the TTL
  inspect = 2,
  // Responds `ok` once the keys are deleted. After unknown_outcome, repeat it: not_found then means
  // that the lease has ended, and that a shard that was unavailable will delete its keys later.
  revoke = 3,
};

// Grows at the end only. It is copied.
struct KvLeaseRequest {
  uint32_t struct_size;
  KvLeaseVerb verb;
  uint8_t lease[16];     // unless it is a grant
  uint64_t ttl_ms;       // of a grant
  uint64_t deadline_ns;  // of the caller's loop clock; 0: in 5 s
  // Of a grant, optional: store the lease in this key's shard. Keys in that shard then depend on no
  // other shard's quorum.
  ByteView near_key;
};

// Grows at the end only. Everything is borrowed until done() returns.
struct KvLeaseResponse {
  uint32_t struct_size;
  // The fields after `message` are set only with `ok`. not_found: the lease has expired, was
  // revoked or never existed. busy: too many leases. kKvForbidden: it belongs to another identity.
  KvCode code;
  const char* message;
  uint8_t lease[16];
  uint64_t ttl_ms;
  uint64_t remaining_ms;  // 0 after a revoke
  ByteView owner;         // the identity that was granted it; see KvCaller::identity()
};

class KvLeaseDone : public Handler {
 public:
  // Once, on the caller's loop, never inside submit().
  virtual void done(const KvLeaseResponse* response) noexcept = 0;

 protected:
  ~KvLeaseDone() = default;
};

class KvLeases : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_lease/1";

  // A grant needs write permission for some key. Only the owner or an admin may use a lease.
  // `loop` is the current one.
  virtual void submit(Loop* loop, const KvLeaseRequest* request, KvLeaseDone* done) noexcept = 0;

 protected:
  ~KvLeases() = default;
};

}  // namespace grey

#endif  // GREY_KV_LEASES_H_
