#include "lease/lease_job.h"

#include <algorithm>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/mark.h"
#include "layout/placement.h"
#include "layout/slots.h"
#include "lease/lease_limit.h"
#include "txn/level_wait.h"

namespace grey::kv {
namespace {

constexpr char kLeasesNeedLevel[] =
    "leases require feature level 3; upgrade all nodes, then run greyctl cluster finalize";
constexpr char kGrantSessionsNeedLevel[] =
    "a lease grant in a session requires feature level 4; upgrade all nodes, then run greyctl "
    "cluster finalize, or omit the session";
constexpr uint32_t kGrantAttempts = 4;
constexpr uint64_t kGrantMarginNs = 50'000'000;
// After this time, the home's leader assumes that this node will not finish its revoke.
constexpr uint64_t kRevokeTakeoverMs = 250;
constexpr uint64_t kRevokePollNs = 30'000'000;

}  // namespace

LeaseRequest::LeaseRequest(const KvLeaseRequest& request, const KvSession& of_session)
    : verb(request.verb),
      id(lease_id_at(request.lease)),
      ttl_ms(request.ttl_ms),
      deadline_ns(request.deadline_ns),
      session(verb == KvLeaseVerb::grant ? of_session : KvSession{}) {
  if (request.near_key.size != 0) slot = slot_of(request.near_key);
}

void refuse_lease_request(KvCode code, const char* message, KvLeaseDone* done) {
  KvLeaseResponse response{};
  response.struct_size = sizeof(response);
  response.code = code;
  response.message = *message != '\0' ? message : usual_message(code);
  done->done(&response);
}

void LeaseJob::start(RouterShared* shared, Router* router, const LeaseRequest& request,
                     LeaseClient client, KvLeaseDone* done) {
  Refusal refusal{router->refusal()};
  const bool uses_reserve = request.has_priority() && router->has_reserve();
  if (refusal.code == KvCode::busy && uses_reserve) refusal = {};
  if (request.verb > KvLeaseVerb::revoke) refusal = {KvCode::bad_request, "unknown operation"};
  if (request.verb == KvLeaseVerb::grant &&
      (request.ttl_ms < kMinLeaseTtlMs || request.ttl_ms > kMaxLeaseTtlMs)) {
    refusal = {KvCode::bad_request, "a lease's TTL must be between 1s and 24h"};
  }
  if (request.session.has_session != 0 && request.session.serial == 0) {
    refusal = {KvCode::bad_request, "session serials start at 1"};
  }
  if (refusal.code == KvCode::ok) {
    return (new LeaseJob(shared, router, request, std::move(client), done))->run();
  }
  post(router->own_loop(),
       [refusal, done] { refuse_lease_request(refusal.code, refusal.message, done); });
}

LeaseJob::LeaseJob(RouterShared* shared, Router* router, const LeaseRequest& request,
                   LeaseClient client, KvLeaseDone* done)
    : shared_(shared), router_(router), request_(request), client_(std::move(client)), done_(done) {
  router_->begun(0);
}

LeaseJob::~LeaseJob() {
  router_->ended(0);
}

void LeaseJob::run() {
  const uint32_t level = router_->current_topology()->control->cluster.level;
  const bool has_session = request_.session.has_session != 0;
  const uint32_t needed = has_session ? kGrantSessionLevel : kTxnLevel;
  if (level < needed) {
    const Refusal refusal =
        wait_for_level(router_, needed, request_.deadline_ns,
                       has_session ? kGrantSessionsNeedLevel : kLeasesNeedLevel, [this] { run(); });
    if (refusal.code == KvCode::ok) return;
    return router_->calls()->soon([this, refusal] { respond(refusal.code, refusal.message); });
  }
  if (request_.verb == KvLeaseVerb::grant) return has_session ? grant_once() : grant();
  LeaseStep step{LeaseVerb::look, request_.id, 0, client_.only_own ? client_.identity : ""};
  if (request_.verb == KvLeaseVerb::keep_alive) step.verb = LeaseVerb::refresh;
  if (request_.verb == KvLeaseVerb::revoke) {
    step.verb = LeaseVerb::close;
    is_swept_ = level >= kSweptRevokeLevel;
    if (is_swept_) step.amount = kRevokeTakeoverMs;
  }
  home_ = home();
  router_->lease_calls()->call(home_, std::move(step), request_.deadline_ns,
                               [this](const LeaseReply& reply) { found(reply); });
}

void LeaseJob::grant() {
  Random* random = shared_->host->random();
  const uint32_t slot = request_.slot ? *request_.slot : random->next() % kSlots;
  const uint64_t random_bits = random->next();
  request_.id = make_lease_id(static_cast<uint16_t>(slot), static_cast<uint32_t>(request_.ttl_ms),
                              random_bits, static_cast<uint16_t>(random->next()));
  leases_ = limit()->of(home());
  router_->lease_calls()->call(home(), {LeaseVerb::grant, request_.id, leases_, client_.identity},
                               request_.deadline_ns,
                               [this](const LeaseReply& reply) { granted(reply); });
}

// Every attempt must reach the shard that has the session, and can recall only the id's nonce. The
// rest of the id therefore follows from the request.
void LeaseJob::grant_once() {
  CommandSession session{{}, request_.session.serial, shared_->session_retention_ms};
  std::ranges::copy(request_.session.session_id, session.client.begin());
  const std::string serial = std::to_string(session.serial);
  const uint32_t hash =
      crc32c(view_of(serial), crc32c({session.client.data(), session.client.size()}));
  const auto id_with = [this, hash](uint64_t nonce) {
    return make_lease_id(static_cast<uint16_t>(request_.slot.value_or(hash % kSlots)),
                         static_cast<uint32_t>(request_.ttl_ms), nonce,
                         static_cast<uint16_t>(hash >> 16));
  };
  session.fingerprint = crc32c(view_of(client_.identity), crc32c(view_of_lease(id_with(0))));
  const LeaseId id = id_with(shared_->host->random()->next());
  const auto replied = [this, id, id_with](const LeaseReply& reply) {
    in_doubt_ = in_doubt_ || reply.may_be_applied;
    if (reply.code == kMoved) return grant_once();
    if (reply.code == KvCode::ok) in_doubt_ = false;
    if (reply.is(LeaseOutcome::serial_expired)) return respond(KvCode::session_expired);
    if (reply.is(LeaseOutcome::serial_reused)) {
      return respond(KvCode::bad_request,
                     "another write already used this session serial; no lease was granted");
    }
    request_.id = id_with(reply.pending);
    if (!reply.is(LeaseOutcome::done) || request_.id == id) return granted(reply);
    result_ = static_cast<const LeaseResult&>(reply);
    respond(KvCode::ok);
  };
  const uint32_t group = home_of(id, router_->map());
  leases_ = limit()->of(group);
  router_->lease_calls()->call(group, {LeaseVerb::grant, id, leases_, client_.identity, session},
                               request_.deadline_ns, replied);
}

// Another shard may have a quorum or space for it. An unacknowledged lease has no keys and expires.
void LeaseJob::granted(const LeaseReply& reply) {
  if (reply.is(LeaseOutcome::done)) {
    shared_->leases_granted->add(1);
    limit()->count_grant(home());
    result_ = static_cast<const LeaseResult&>(reply);
    return respond(KvCode::ok);
  }
  if (reply.code == kMoved) return grant();
  const bool may_help = !request_.slot || reply.code == KvCode::unknown_outcome;
  if (may_help && request_.session.has_session == 0 && ++attempts_ < kGrantAttempts &&
      !router_->calls()->stopping() &&
      router_->own_loop()->now_ns() + kGrantMarginNs < request_.deadline_ns) {
    return grant();
  }
  if (reply.code != KvCode::ok) return respond(reply.code, reply.message);
  limit()->reconsider(home(), leases_, [this](bool has_risen) {
    has_risen ? run() : respond(KvCode::busy, kTooManyLeases);
  });
}

void LeaseJob::found(const LeaseReply& reply) {
  in_doubt_ = reply.code != KvCode::ok && (in_doubt_ || reply.may_be_applied);
  if (reply.code == kMoved) return run();
  if (reply.code != KvCode::ok) return respond(reply.code, reply.message);
  if (reply.outcome == LeaseOutcome::missing) {
    return respond(KvCode::not_found, "the lease has expired, was revoked or never existed");
  }
  const std::optional<Denial> denied = client_.check(reply.owner);
  if (denied &&
      (reply.outcome == LeaseOutcome::not_owner || request_.verb == KvLeaseVerb::inspect)) {
    return respond(denied->code, denied->message.c_str());
  }
  if (reply.outcome != LeaseOutcome::done) {
    return respond(KvCode::busy, "the access rules have changed during the request; retry");
  }
  result_ = static_cast<const LeaseResult&>(reply);
  if (request_.verb != KvLeaseVerb::revoke) return respond(KvCode::ok);
  // The home ends last, so that a revoke that is repeated after a crash still finds the other
  // shards.
  end_in_references(reply.groups);
}

void LeaseJob::end_in_references(std::span<const uint32_t> listed) {
  const std::set<uint32_t> groups = reference_groups(request_.id, listed, router_->map());
  ending_ += groups.size();
  for (const uint32_t group : groups) end_in(group);
  if (ending_ != 0) return;
  if (!incomplete_) {
    is_ending_home_ = true;
    return end_in(home_);
  }
  respond_incomplete();
}

void LeaseJob::end_in(uint32_t group) {
  router_->lease_calls()->call(group, {LeaseVerb::end, request_.id}, request_.deadline_ns,
                               [this, group](const LeaseReply& reply) { ended_in(group, reply); });
}

void LeaseJob::ended_in(uint32_t group, const LeaseReply& reply) {
  InternalCalls* calls = router_->calls();
  if (reply.is(LeaseOutcome::done) && !calls->stopping() &&
      calls->loop()->now_ns() + kRevokePollNs < request_.deadline_ns) {
    return calls->after(kRevokePollNs, [this, group] { end_in(group); });
  }
  const bool was_home = std::exchange(is_ending_home_, false);
  if (!was_home) --ending_;
  if (reply.code == kMoved) {
    GREY_MARK("split: a revoke follows a shard to its children");
    if (was_home) home_ = home();
    return end_in_references({&group, 1});
  }
  incomplete_ = incomplete_ || !reply.is(LeaseOutcome::missing);
  was_home && !incomplete_ ? respond(KvCode::ok) : end_in_references({});
}

void LeaseJob::respond_incomplete() {
  // The other shards will ask the home, whose own keys need not wait for them. Ending a swept
  // revoke would erase the list of shards that the home still has to notify.
  if (!is_swept_) {
    router_->lease_calls()->call(home(), {LeaseVerb::end, request_.id},
                                 router_->own_loop()->now_ns() + kDefaultTimeoutNs,
                                 [](const auto&) {});
  }
  respond(KvCode::unknown_outcome,
          "the lease is revoked, but not all of its keys were deleted in time; a shard "
          "that is unavailable deletes them within a minute of its return");
}

void LeaseJob::respond(KvCode code, const char* message) {
  if (code != KvCode::ok && in_doubt_) {
    refuse_lease_request(KvCode::unknown_outcome, "", done_);
  } else if (code != KvCode::ok) {
    refuse_lease_request(code, message, done_);
  } else {
    KvLeaseResponse response{};
    response.struct_size = sizeof(response);
    response.message = "";
    std::ranges::copy(request_.id, response.lease);
    response.ttl_ms = lease_ttl_ms(request_.id);
    response.remaining_ms = result_.remaining_ms;
    response.owner = view_of(result_.owner);
    done_->done(&response);
  }
  delete this;
}

}  // namespace grey::kv
