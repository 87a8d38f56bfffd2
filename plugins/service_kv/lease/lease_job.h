// A client's request to grant, renew, inspect or revoke a lease.
#ifndef GREY_SERVICE_KV_LEASE_JOB_H_
#define GREY_SERVICE_KV_LEASE_JOB_H_

#include <cstdint>
#include <optional>
#include <string>

#include "grey/kv_lease_sessions.h"
#include "grey/kv_leases.h"
#include "txn/lease_attach.h"

namespace grey::kv {

struct LeaseRequest {
  LeaseRequest(const KvLeaseRequest& request, const KvSession& of_session);

  // Neither load nor a rate limit may cost a client its lease, or keep it from releasing a lock.
  bool has_priority() const {
    return verb == KvLeaseVerb::keep_alive || verb == KvLeaseVerb::revoke;
  }

  KvLeaseVerb verb;
  LeaseId id;
  uint64_t ttl_ms;
  uint64_t deadline_ns;
  std::optional<uint32_t> slot;  // in which a grant must store the lease
  KvSession session;             // of a grant
};

struct LeaseClient {
  std::string identity;
  bool only_own = false;  // the leases of other identities must stay as they are
  OwnerCheck check;
};

// As KvLeases::submit(), on the router's loop. The deadline is not 0.
void start_lease_job(RouterShared* shared, Router* router, const LeaseRequest& request,
                     LeaseClient client, KvLeaseDone* done);

// Calls `done` with a failure, before it returns.
void refuse_lease_request(KvCode code, const char* message, KvLeaseDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_JOB_H_
