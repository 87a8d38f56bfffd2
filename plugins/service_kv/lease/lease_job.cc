#include "lease/lease_job.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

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

struct LeaseJob {
  uint32_t level() const { return router->current_topology()->control->cluster.level; }
  uint32_t home() const { return home_of(request.id, router->map()); }
  // Exactly one of these ends the request.
  void succeed(const LeaseResult& result) const;
  void fail(KvCode code, const char* message = "") const;

  RouterShared* shared;
  Router* router;
  LeaseRequest request;
  LeaseClient client;
  KvLeaseDone* done;
  bool in_doubt = false;  // a step may have been applied before its shard split
};

void LeaseJob::succeed(const LeaseResult& result) const {
  KvLeaseResponse response{};
  response.struct_size = sizeof(response);
  response.message = "";
  std::ranges::copy(request.id, response.lease);
  response.ttl_ms = lease_ttl_ms(request.id);
  response.remaining_ms = result.remaining_ms;
  response.owner = view_of(result.owner);
  done->done(&response);
  router->ended(0);
}

void LeaseJob::fail(KvCode code, const char* message) const {
  refuse_lease_request(in_doubt ? KvCode::unknown_outcome : code, in_doubt ? "" : message, done);
  router->ended(0);
}

LeaseId random_lease_id(const LeaseRequest& request, Random* random) {
  const uint32_t slot = request.slot ? *request.slot : random->next() % kSlots;
  const uint64_t random_bits = random->next();
  return make_lease_id(static_cast<uint16_t>(slot), static_cast<uint32_t>(request.ttl_ms),
                       random_bits, static_cast<uint16_t>(random->next()));
}

// Every attempt must reach the shard that has the session, and can recall only the id's nonce. The
// rest of the id therefore follows from the request.
LeaseId session_lease_id(const LeaseRequest& request, uint64_t nonce) {
  const KvSession& session = request.session;
  const std::string serial = std::to_string(session.serial);
  const uint32_t hash =
      crc32c(view_of(serial), crc32c({session.session_id, sizeof(session.session_id)}));
  return make_lease_id(static_cast<uint16_t>(request.slot.value_or(hash % kSlots)),
                       static_cast<uint32_t>(request.ttl_ms), nonce,
                       static_cast<uint16_t>(hash >> 16));
}

std::optional<CommandSession> grant_session(const LeaseJob& job) {
  if (job.request.session.has_session == 0) return std::nullopt;
  CommandSession session{{}, job.request.session.serial, job.shared->session_retention_ms};
  std::ranges::copy(job.request.session.session_id, session.client.begin());
  session.fingerprint =
      crc32c(view_of(job.client.identity), crc32c(view_of_lease(session_lease_id(job.request, 0))));
  return session;
}

Async<> serve_grant(LeaseJob* job) {
  LeaseRequest& request = job->request;
  InternalCalls* calls = job->router->calls();
  LeaseLimit* limit = job->shared->lease_limit(calls->loop());
  Random* random = job->shared->host->random();
  const std::optional<CommandSession> session = grant_session(*job);
  uint32_t attempts = 0;
  while (true) {
    const LeaseId id =
        session ? session_lease_id(request, random->next()) : random_lease_id(request, random);
    request.id = id;
    const uint64_t leases = limit->of(job->home());
    Awaited<LeaseReply> replied;
    job->router->lease_calls()->call(job->home(),
                                     {LeaseVerb::grant, id, leases, job->client.identity, session},
                                     request.deadline_ns, replied.callback());
    const LeaseReply reply = co_await replied;
    if (session) {
      job->in_doubt = reply.code != KvCode::ok && (job->in_doubt || reply.may_be_applied);
      request.id = session_lease_id(request, reply.pending);
    }
    if (reply.code == kMoved) continue;
    if (reply.is(LeaseOutcome::serial_expired)) co_return job->fail(KvCode::session_expired);
    if (reply.is(LeaseOutcome::serial_reused)) {
      co_return job->fail(KvCode::bad_request,
                          "another write already used this session serial; no lease was granted");
    }
    if (reply.is(LeaseOutcome::done)) {
      if (request.id == id) {  // otherwise an earlier attempt has granted it
        job->shared->leases_granted->add(1);
        limit->count_grant(job->home());
      }
      co_return job->succeed(reply);
    }
    // Another shard may have a quorum or space. An unacknowledged lease has no keys and expires.
    const bool may_help = !request.slot || reply.code == KvCode::unknown_outcome;
    if (may_help && !session && ++attempts < kGrantAttempts && !calls->stopping() &&
        calls->now_ns() + kGrantMarginNs < request.deadline_ns) {
      continue;
    }
    if (reply.code != KvCode::ok) co_return job->fail(reply.code, reply.message);
    const bool has_risen = co_await limit->reconsider(job->home(), leases);
    if (!has_risen) co_return job->fail(KvCode::busy, kTooManyLeases);
  }
}

// Polls until the group has deleted the lease's keys, which gives `missing`.
Async<LeaseReply> end_lease_in(const LeaseJob* job, uint32_t group) {
  const uint64_t deadline_ns = job->request.deadline_ns;
  while (true) {
    LeaseReply reply = co_await job->router->lease_calls()->ask(group, LeaseVerb::end,
                                                                job->request.id, 0, deadline_ns);
    if (reply.code == kMoved) GREY_MARK("split: a revoke follows a shard to its children");
    if (!reply.is(LeaseOutcome::done)) co_return reply;
    if (!co_await job->router->calls()->retry_after(kRevokePollNs, deadline_ns)) co_return reply;
  }
}

// These two return whether all keys there are deleted.
Async<bool> end_references(const LeaseJob* job, std::span<const uint32_t> listed);

Async<bool> end_reference(const LeaseJob* job, uint32_t group) {
  const LeaseReply reply = co_await end_lease_in(job, group);
  if (reply.code != kMoved) co_return reply.is(LeaseOutcome::missing);
  co_return co_await end_references(job, std::span(&group, 1));
}

Async<bool> end_references(const LeaseJob* job, std::span<const uint32_t> listed) {
  std::vector<Async<bool>> endings;
  for (const uint32_t group : reference_groups(job->request.id, listed, job->router->map())) {
    endings.push_back(end_reference(job, group));
  }
  const std::vector<bool> ended = co_await when_all(std::move(endings));
  co_return std::ranges::count(ended, false) == 0;
}

// The home ends last, so that a revoke that is repeated after a crash still finds the other shards.
// `is_swept`: the home's sweep finishes the revoke if this job does not.
Async<> finish_revoke(const LeaseJob* job, uint32_t home, const LeaseResult& closed,
                      bool is_swept) {
  std::vector<uint32_t> listed = closed.groups;
  while (co_await end_references(job, listed)) {
    const LeaseReply reply = co_await end_lease_in(job, home);
    if (reply.is(LeaseOutcome::missing)) co_return job->succeed(closed);
    if (reply.code != kMoved) break;
    listed.assign(1, std::exchange(home, job->home()));  // stands for the new home's siblings
  }
  // The other shards will ask the home, whose own keys need not wait for them. Ending a swept
  // revoke would erase the list of shards that the home still has to notify.
  if (!is_swept) {
    job->router->lease_calls()->call(job->home(), {LeaseVerb::end, job->request.id},
                                     job->router->own_loop()->now_ns() + kDefaultTimeoutNs,
                                     [](const LeaseReply&) {});
  }
  job->fail(KvCode::unknown_outcome,
            "the lease is revoked, but not all of its keys were deleted in time; a shard "
            "that is unavailable deletes them within a minute of its return");
}

// Keep-alives are frequent, so they use no further frame.
Async<> run_lease_job(LeaseJob job) {
  const LeaseRequest& request = job.request;
  job.router->begun(0);
  const bool has_session = request.session.has_session != 0;
  const uint32_t needed = has_session ? kGrantSessionLevel : kTxnLevel;
  if (job.level() < needed) {
    const char* too_low = has_session ? kGrantSessionsNeedLevel : kLeasesNeedLevel;
    const Refusal refusal =
        co_await wait_for_level(job.router, needed, request.deadline_ns, too_low);
    if (refusal.code != KvCode::ok) {
      co_await job.router->calls()->yield();  // no response inside submit()
      co_return job.fail(refusal.code, refusal.message);
    }
  }
  if (request.verb == KvLeaseVerb::grant) co_return co_await serve_grant(&job);

  const bool revokes = request.verb == KvLeaseVerb::revoke;
  while (true) {
    const uint32_t home = job.home();
    const bool is_swept = revokes && job.level() >= kSweptRevokeLevel;
    LeaseStep step{LeaseVerb::look, request.id, is_swept ? kRevokeTakeoverMs : 0};
    if (job.client.only_own) step.identity = job.client.identity;
    if (request.verb == KvLeaseVerb::keep_alive) step.verb = LeaseVerb::refresh;
    if (revokes) step.verb = LeaseVerb::close;
    Awaited<LeaseReply> replied;
    job.router->lease_calls()->call(home, std::move(step), request.deadline_ns, replied.callback());
    const LeaseReply reply = co_await replied;
    job.in_doubt = reply.code != KvCode::ok && (job.in_doubt || reply.may_be_applied);
    if (reply.code == kMoved) continue;

    if (reply.code != KvCode::ok) co_return job.fail(reply.code, reply.message);
    if (reply.outcome == LeaseOutcome::missing) {
      co_return job.fail(KvCode::not_found, "the lease has expired, was revoked or never existed");
    }
    const std::optional<Denial> denied = job.client.check(reply.owner);
    if (denied &&
        (reply.outcome == LeaseOutcome::not_owner || request.verb == KvLeaseVerb::inspect)) {
      co_return job.fail(denied->code, denied->message.c_str());
    }
    if (reply.outcome != LeaseOutcome::done) {
      co_return job.fail(KvCode::busy, "the access rules have changed during the request; retry");
    }
    if (revokes) co_return co_await finish_revoke(&job, home, reply, is_swept);
    co_return job.succeed(reply);
  }
}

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

void start_lease_job(RouterShared* shared, Router* router, const LeaseRequest& request,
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
    return router->calls()->spawn(
        run_lease_job({shared, router, request, std::move(client), done}));
  }
  post(router->own_loop(),
       [refusal, done] { refuse_lease_request(refusal.code, refusal.message, done); });
}

}  // namespace grey::kv
