// What a client API needs so that a retry in a session returns the result of the first attempt.
#ifndef GREY_COMMON_KV_RETRIES_H_
#define GREY_COMMON_KV_RETRIES_H_

#include <cstdint>

#include "grey/kv_leases.h"

namespace grey {

// A flag in KvTxnOptions::reserved. From feature level 4, a `repeated` response then has the
// results of the first attempt, if its branch had an add and at most 16 operations. They have no
// TTLs, and a get of a key that existed reports `busy`.
inline constexpr uint32_t kKvRecallResults = 1;

// As in KvRequest.
struct KvSession {
  uint32_t has_session;
  uint32_t reserved;
  uint8_t session_id[16];
  uint64_t serial;
};

// Obtain it with query() on KvLeases.
class KvLeaseSessions : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_lease_sessions/1";

  // As KvLeases::submit(), but a repeated grant returns the lease of the first one, even if that
  // has ended since. Other verbs ignore the session. Below feature level 4, a grant with a session
  // gets not_implemented.
  virtual void submit(Loop* loop, const KvLeaseRequest* request, const KvSession* session,
                      KvLeaseDone* done) noexcept = 0;

 protected:
  ~KvLeaseSessions() = default;
};

}  // namespace grey

#endif  // GREY_COMMON_KV_RETRIES_H_
