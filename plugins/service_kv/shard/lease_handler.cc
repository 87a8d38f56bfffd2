#include "shard/lease_handler.h"

#include <algorithm>
#include <vector>

#include "grey/common/keyspace_names.h"
#include "shard/lease_command.h"
#include "shard/lease_edits.h"

namespace grey::kv {
namespace {

// A reference asks its home at least this often, in case it has missed a revoke. A closed lease
// is kept for as long, so that its revoke can be repeated.
constexpr uint64_t kLeaseRecheckMs = 60'000;

// Applies the steps of one entry, in order.
class LeaseRun {
 public:
  LeaseRun(uint64_t revision, ShardTime now, uint64_t count)
      : revision_(revision), now_(now), count_(count) {}

  LeaseResult perform(const LeaseStep& step, std::optional<LeaseRecord>* record) {
    std::optional<LeaseRecord>& lease = *record;
    if (step.verb == LeaseVerb::grant) {
      if (lease || count_ >= step.amount) return {LeaseOutcome::full};
      ++count_;
      lease = {true, LeaseState::live, expiry_of(step.id), expiry_of(step.id), step.identity, {}};
    }
    if (step.verb == LeaseVerb::join && !lease) {
      lease = {false, LeaseState::pending, due_in(step.amount), 0, {}, {}, revision_};
    }
    if (!lease) return {};
    if (step.verb == LeaseVerb::end) {
      if (lease->state != LeaseState::ended) lease->timer = now_;
      lease->state = LeaseState::ended;
      return {LeaseOutcome::done};
    }
    return step.verb < LeaseVerb::join ? at_home(step, &*lease) : at_reference(step, &*lease);
  }

 private:
  // A delayed join can recreate a reference after a revoke, and a delayed enable must not open it.
  LeaseResult at_reference(const LeaseStep& step, LeaseRecord* lease) const {
    if (lease->home || lease->state == LeaseState::ended) return {};
    const bool pending = lease->state == LeaseState::pending;
    if (step.verb == LeaseVerb::extend) lease->timer = due_in(step.amount);
    if (step.verb == LeaseVerb::enable && pending) {
      if (step.amount != lease->created) return {};
      lease->state = LeaseState::live;
    }
    return {.outcome = LeaseOutcome::done,
            .pending = pending && step.verb == LeaseVerb::join ? lease->created : 0};
  }

  LeaseResult at_home(const LeaseStep& step, LeaseRecord* lease) const {
    const bool closes_again = step.verb == LeaseVerb::close && lease->state != LeaseState::live;
    if (!lease->home || !(lease->is_alive(now_) || closes_again)) return {};
    if (is_keyspace_key(lease->owner)) return {};  // only the keyspace's clients may use it
    if (!step.identity.empty() && step.identity != lease->owner) {
      return {LeaseOutcome::not_owner, 0, lease->owner};
    }
    if (step.verb == LeaseVerb::refresh) {
      lease->expires = expiry_of(step.id);
      return {LeaseOutcome::done, lease_ttl_ms(step.id), lease->owner};
    }
    const auto group = static_cast<uint32_t>(step.amount);
    if (step.verb == LeaseVerb::note && std::ranges::count(lease->groups, group) == 0) {
      lease->groups.push_back(group);
    }
    if (step.verb == LeaseVerb::close && !closes_again) {
      lease->state = LeaseState::closed;
      lease->expires = std::min(lease->expires, due_in(kLeaseRecheckMs));
      lease->timer = std::min(lease->timer, lease->expires);
      if (step.amount != 0) {
        lease->state = LeaseState::notifying;
        lease->timer = due_in(step.amount);
      }
    }
    const uint64_t remaining_ms =
        lease->is_alive(now_) ? std::min(lease->expires - now_, lease_ttl_ms(step.id)) : 0;
    return {LeaseOutcome::done, remaining_ms, lease->owner, lease->groups};
  }

  // Stamps are rounded up, which must not shorten a lease.
  ShardTime expiry_of(const LeaseId& id) const { return now_ + lease_ttl_ms(id) + 1; }
  ShardTime due_in(uint64_t ms) const { return now_ + std::min(ms, kLeaseRecheckMs) + 1; }

  const uint64_t revision_;
  const ShardTime now_;
  uint64_t count_;
};

Status run_lease_steps(const ApplyContext& context, const std::vector<LeaseStep>& steps,
                       std::vector<LeaseResult>* results) {
  LeaseEdits leases(context.batch, context.keys);
  for (const LeaseStep& step : steps) leases.add(step.id);
  const Status status = leases.load();
  if (!status.ok()) return status;
  LeaseRun run(context.revision(), context.clock->now(), leases.stored_count());
  results->reserve(steps.size());
  for (const LeaseStep& step : steps) results->push_back(run.perform(step, &leases.at(step.id)));
  leases.save();
  return status;
}

// The session remembers the lease's nonce as its revision. A refusal is not the entry's code,
// because a refused lease command pauses the shard's clock.
Status grant_once(const ApplyContext& context, const LeaseStep& step, const CommandSession& session,
                  LeaseResult* result) {
  EntryOutcome outcome;
  const auto grant = [&] {
    std::vector<LeaseResult> results;
    const Status status = run_lease_steps(context, {step}, &results);
    if (status.ok() && results.front().outcome != LeaseOutcome::done) outcome.code = KvCode::busy;
    outcome.revision = lease_nonce(step.id);
    return status;
  };
  const Status status = context.sessions->run_once(session, *context.entry, grant, &outcome);
  *result = {LeaseOutcome::full};
  if (outcome.code == KvCode::bad_request) *result = {LeaseOutcome::serial_reused};
  if (outcome.code == KvCode::session_expired) *result = {LeaseOutcome::serial_expired};
  if (outcome.code == KvCode::ok) {
    *result = {LeaseOutcome::done, lease_ttl_ms(step.id), step.identity, {}, outcome.revision};
  }
  return status;
}

}  // namespace

Status apply_leases(const ApplyContext& context) {
  std::vector<LeaseStep> steps;
  ShardTime stamp = 0;
  Status status = decode_lease_steps(context.command(), &stamp, &steps);
  if (!status.ok()) return status;
  context.advance_clock(stamp);
  std::vector<LeaseResult> results;
  const auto session = steps.empty() ? std::nullopt : steps.front().session;
  status = session ? grant_once(context, steps.front(), *session, &results.emplace_back())
                   : run_lease_steps(context, steps, &results);
  if (!status.ok()) return status;
  if (context.entry->proposal) context.outcome->value = encode_lease_results(results);
  return status;
}

}  // namespace grey::kv
