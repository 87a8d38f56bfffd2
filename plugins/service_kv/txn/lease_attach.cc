#include "txn/lease_attach.h"

#include <set>
#include <utility>
#include <vector>

#include "layout/placement.h"
#include "layout/slots.h"

namespace grey::kv {
namespace {

Denial denial_of_step(const LeaseReply& reply) {
  if (reply.is(LeaseOutcome::done)) return {};
  if (reply.code == KvCode::ok) return {KvCode::condition_failed, kLeaseEndedMessage};
  if (reply.code != KvCode::unknown_outcome) return {reply.code, reply.message};
  return {KvCode::read_only, "the lease was not confirmed in time; nothing was written"};
}

Async<Denial> attach_lease(Router* router, LeaseId id, uint32_t group, const OwnerCheck& check,
                           uint64_t deadline_ns) {
  const auto ask = [&](uint32_t target, LeaseVerb verb, uint64_t amount) {
    return router->lease_calls()->ask(target, verb, id, amount, deadline_ns);
  };
  const LeaseReply lease = co_await ask(home_of(id, router->map()), LeaseVerb::look, 0);
  if (!lease.is(LeaseOutcome::done)) co_return denial_of_step(lease);
  const std::optional<Denial> denied = check(lease.owner);
  if (denied) co_return *denied;
  // A group that has the lease's slot is its home, or was before a split.
  if (router->map().slots(group).contains(lease_slot(id) % kSlots)) co_return Denial{};

  const LeaseReply joined = co_await ask(group, LeaseVerb::join, lease.remaining_ms);
  if (!joined.is(LeaseOutcome::done) || joined.pending == 0) co_return denial_of_step(joined);
  const LeaseReply noted = co_await ask(home_of(id, router->map()), LeaseVerb::note, group);
  if (!noted.is(LeaseOutcome::done)) co_return denial_of_step(noted);
  const LeaseReply enabled = co_await ask(group, LeaseVerb::enable, joined.pending);
  co_return denial_of_step(enabled);
}

}  // namespace

Async<Denial> attach_leases(Router* router, const TxnPlan& plan, const OwnerCheck& check,
                            uint64_t deadline_ns) {
  std::set<std::pair<LeaseId, uint32_t>> needed;
  for (const TxnPlan::Part& part : plan.parts()) {
    for (const auto* branch : {&part.program.then, &part.program.otherwise}) {
      for (const TxnOperation& operation : *branch) {
        if (operation.lease != kNoLease) needed.emplace(operation.lease, part.group);
      }
    }
  }
  std::vector<Async<Denial>> attachments;
  attachments.reserve(needed.size());
  for (const auto& [id, group] : needed) {
    attachments.push_back(attach_lease(router, id, group, check, deadline_ns));
  }
  Denial worst{};
  for (Async<Denial>& attachment : attachments) {
    Denial result = co_await attachment;
    const bool outranks = result.code != KvCode::ok && worst.code == KvCode::condition_failed;
    if (worst.code == KvCode::ok || outranks) worst = std::move(result);
  }
  co_return worst;
}

}  // namespace grey::kv
