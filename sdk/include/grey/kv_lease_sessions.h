// Lease grants that a client can retry without creating a second lease.
#ifndef GREY_KV_LEASE_SESSIONS_H_
#define GREY_KV_LEASE_SESSIONS_H_

#include <cstdint>

#include "grey/kv_leases.h"

namespace grey {

// Frozen. The fields are those of KvRequest.
struct KvSession {
  uint32_t has_session;
  uint32_t reserved;
  uint8_t session_id[16];
  uint64_t serial;
};

// Obtain it with query() on KvLeases, whose reference count and loop it shares.
class KvLeaseSessions : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_lease_sessions/1";

  // As KvLeases::submit(), but a repeated grant returns the lease of the first one, even if that
  // has ended since. Other verbs ignore the session. Below feature level 4, a grant with a session
  // gets not_implemented. `session` is copied, and must not be null.
  virtual void submit(Loop* loop, const KvLeaseRequest* request, const KvSession* session,
                      KvLeaseDone* done) noexcept = 0;

 protected:
  ~KvLeaseSessions() = default;
};

}  // namespace grey

#endif  // GREY_KV_LEASE_SESSIONS_H_
