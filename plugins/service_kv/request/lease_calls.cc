#include "request/lease_calls.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "layout/placement.h"
#include "layout/slots.h"

namespace grey::kv {
namespace {

constexpr uint64_t kSharedDeadlineNs = 20'000'000;
constexpr uint64_t kReferenceCheckNs = 2'000'000'000;

}  // namespace

uint32_t home_of(const LeaseId& id, const ShardMap& map) {
  return map.group_of_slot(lease_slot(id) % kSlots);
}

std::set<uint32_t> reference_groups(const LeaseId& id, std::span<const uint32_t> listed,
                                    const ShardMap& map) {
  std::set<uint32_t> groups;
  for (const uint32_t group : listed) {
    if (group == kControlGroup || group >= kMaxGroups) continue;
    if (map.has_ended(group)) {
      for (const uint32_t heir : map.heirs_of(group)) groups.insert(heir);
    } else {
      groups.insert(group);
    }
  }
  groups.erase(home_of(id, map));
  return groups;
}

void LeaseCalls::call(uint32_t group, LeaseStep step, uint64_t deadline_ns, Done done) {
  if (step.session) {
    return send({group, true, 0}, {{std::move(step)}, {std::move(done)}, deadline_ns});
  }
  if (batches_.empty()) {
    calls_->soon([this] {
      for (auto& [key, batch] : std::exchange(batches_, {})) send(key, std::move(batch));
    });
  }
  // A delayed copy of a grant could bring a revoked lease back.
  const BatchKey key{group, step.verb != LeaseVerb::grant, deadline_ns / kSharedDeadlineNs};
  Batch& batch = batches_[key];
  batch.steps.push_back(std::move(step));
  batch.done.push_back(std::move(done));
  batch.deadline_ns = std::min(batch.deadline_ns, deadline_ns);
  if (batch.steps.size() == kMaxLeaseSteps) send(key, std::move(batches_.extract(key).mapped()));
}

Async<LeaseReply> LeaseCalls::ask(uint32_t group, LeaseVerb verb, LeaseId id, uint64_t amount,
                                  uint64_t deadline_ns) {
  Awaited<LeaseReply> replied;
  call(group, {verb, id, amount}, deadline_ns, replied.callback());
  co_return co_await replied;
}

void LeaseCalls::send(const BatchKey& key, Batch batch) {
  const auto replied = [done = std::move(batch.done)](const Operation& answer) {
    LeaseReply reply{{}, answer.code, answer.message, answer.write().doubtful};
    std::vector<LeaseResult> results;
    if (reply.code == KvCode::ok &&
        (!decode_lease_results(answer.value.view(), &results) || results.size() != done.size())) {
      reply.code = KvCode::unknown_outcome;
    }
    for (size_t i = 0; i < done.size(); ++i) {
      if (reply.code == KvCode::ok) static_cast<LeaseResult&>(reply) = std::move(results[i]);
      done[i](reply);
    }
  };
  calls_->call({OperationKind::lease, std::get<0>(key), encode_lease_steps(batch.steps),
                batch.deadline_ns, std::get<1>(key)},
               replied);
}

void LeaseCalls::check_reference(uint32_t group, const LeaseId& id, const ShardMap& map) {
  calls_->spawn(follow_home(group, id, home_of(id, map)));
}

Async<> LeaseCalls::follow_home(uint32_t group, LeaseId id, uint32_t home) {
  const LeaseReply reply =
      co_await ask(home, LeaseVerb::look, id, 0, calls_->now_ns() + kReferenceCheckNs);
  if (reply.code != KvCode::ok || calls_->stopping()) co_return;
  const bool alive = reply.outcome == LeaseOutcome::done;
  if (!alive) GREY_MARK("lease: a shard learns from the home that a lease has ended");
  const LeaseVerb verb = alive ? LeaseVerb::extend : LeaseVerb::end;
  co_await ask(group, verb, id, reply.remaining_ms, calls_->now_ns() + kReferenceCheckNs);
}

void LeaseCalls::end(uint32_t group, const LeaseId& id, const ShardMap& map) {
  if (calls_->stopping()) return;
  for (const uint32_t each : reference_groups(id, {&group, 1}, map)) {
    call(each, {LeaseVerb::end, id}, calls_->loop()->now_ns() + kReferenceCheckNs,
         [](const LeaseReply&) {});
  }
}

}  // namespace grey::kv
