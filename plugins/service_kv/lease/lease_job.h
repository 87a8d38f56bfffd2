// A client's request to grant, renew, inspect or revoke a lease.
#ifndef GREY_SERVICE_KV_LEASE_JOB_H_
#define GREY_SERVICE_KV_LEASE_JOB_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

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

// Deletes itself after its one response. On the loop of its router.
class LeaseJob {
 public:
  // As KvLeases::submit(). The deadline is not 0.
  static void start(RouterShared* shared, Router* router, const LeaseRequest& request,
                    LeaseClient client, KvLeaseDone* done);

 private:
  LeaseJob(RouterShared* shared, Router* router, const LeaseRequest& request, LeaseClient client,
           KvLeaseDone* done);
  ~LeaseJob();

  void run();
  uint32_t home() const { return home_of(request_.id, router_->map()); }
  LeaseLimit* limit() const { return shared_->lease_limit(router_->own_loop()); }
  void end_in_references(std::span<const uint32_t> listed);
  void grant();
  void grant_once();
  void granted(const LeaseReply& reply);
  void found(const LeaseReply& reply);
  void end_in(uint32_t group);
  void ended_in(uint32_t group, const LeaseReply& reply);
  void respond_incomplete();
  void respond(KvCode code, const char* message = "");

  RouterShared* const shared_;
  Router* const router_;
  LeaseRequest request_;
  const LeaseClient client_;
  KvLeaseDone* const done_;
  LeaseResult result_;
  uint32_t attempts_ = 0;  // of a grant
  uint64_t leases_ = 0;    // the limit of its last attempt
  bool in_doubt_ = false;  // a step may have been applied before its shard split
  // Of a revoke.
  size_t ending_ = 0;  // groups besides the home
  uint32_t home_ = 0;  // that closed it, or the heir of that group whose siblings are being ended
  bool is_ending_home_ = false;
  bool is_swept_ = false;  // the home's sweep finishes the revoke if this job does not
  bool incomplete_ = false;
};

// Calls `done` with a failure, before it returns.
void refuse_lease_request(KvCode code, const char* message, KvLeaseDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_JOB_H_
