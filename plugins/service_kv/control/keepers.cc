#include "control/keepers.h"

#include <utility>

#include "control/control_reader.h"

namespace grey::kv {
namespace {

constexpr uint64_t kKeeperLookNs = 1'000'000'000;
constexpr uint64_t kKeeperMovingLookNs = 200'000'000;
constexpr uint64_t kTargetQueryNs = 2'000'000'000;
constexpr uint32_t kMaxShownReplicas = 64;

}  // namespace

Keepers::Keepers(Router* router, Refused refused)
    : router_(router), refused_(std::move(refused)), scope_(router->calls()) {}

// Nothing to do where another replica leads.
KeeperStep Keepers::step_of(ShardReplica* replica, uint64_t* term) const {
  KeptGroup now;
  now.status.struct_size = sizeof(now.status);
  if (!replica->group() || router_->map().is_gone(replica->group_number())) return {};
  replica->group()->status(&now.status);
  if (now.status.role != GroupRole::leader) return {};
  *term = now.status.term;
  now.replicas.resize(kMaxShownReplicas);
  now.replicas.resize(replica->group()->replicas(now.replicas.data(), kMaxShownReplicas));
  const ControlState& control = *router_->current_topology()->control;
  const GroupTarget& target = control.groups[replica->group_number()];
  KeeperStep step = next_step(now, target, control.members);
  const auto refusal = refusals_.find(replica->group_number());
  if (refusal != refusals_.end() && refusal->second.generation == target.generation) {
    step.waits_for = refusal->second.text;
  }
  const auto found = arrived_.find(replica->group_number());
  const bool is_there = step.last && found != arrived_.end() &&
                        found->second == Arrival{now.status.term, target.generation};
  return is_there ? KeeperStep{} : step;
}

void Keepers::look() {
  if (scope_->stopping() || !router_->serving()) return;
  // Genesis is nobody's wish yet: there is nothing to ask the control group about.
  if (router_->current_topology()->control->revision == 0) return next_look_.set(kKeeperLookNs);
  bool waiting = false;
  std::map<uint32_t, uint64_t> terms;
  for (ShardReplica* replica : router_->replicas()) {
    uint64_t term = 0;
    KeeperStep step = step_of(replica, &term);
    if (!step.replicas.empty()) terms[replica->group_number()] = term;
    waiting = waiting || !step.waits_for.empty();
    replica->waits_for = std::move(step.waits_for);
  }
  if (!terms.empty() && !is_confirming_) scope_->spawn(confirm_and_act(terms));
  const bool moving = !terms.empty() || waiting;
  next_look_.set(moving ? kKeeperMovingLookNs : kKeeperLookNs);
}

Async<> Keepers::confirm_and_act(std::map<uint32_t, uint64_t> terms) {
  is_confirming_ = true;
  const bool is_newest = co_await has_newest_topology(router_, kTargetQueryNs);
  is_confirming_ = false;
  if (is_newest) act(terms);
}

// Everything is judged anew: the target is known to be the newest now, and has to be for the term
// in which it was asked for.
void Keepers::act(const std::map<uint32_t, uint64_t>& terms) {
  for (const auto& [group, asked_term] : terms) {
    ShardReplica* replica = router_->replica(group);
    uint64_t term = 0;
    const KeeperStep step = step_of(replica, &term);
    if (!step.replicas.empty() && term == asked_term) scope_->spawn(take(replica, step, term));
  }
}

Async<> Keepers::take(ShardReplica* replica, KeeperStep step, uint64_t term) {
  const uint32_t group = replica->group_number();
  const uint64_t generation = router_->current_topology()->control->groups[group].generation;
  Awaited<Status> reconfigured;
  replica->group()->reconfigure(step.replicas.data(), static_cast<uint32_t>(step.replicas.size()),
                                completion(reconfigured.callback()));
  const Status status = co_await reconfigured;
  if (scope_->stopping()) co_return;
  if (status.ok() && step.last) arrived_[group] = {term, generation};
  if (status.code == StatusCode::unsupported) {
    refusals_[group] = {generation, describe(status)};
    if (group == kControlGroup) refused_(step.replicas, status);
  }
  next_look_.set(status.ok() ? 0 : kKeeperMovingLookNs);
}

}  // namespace grey::kv
