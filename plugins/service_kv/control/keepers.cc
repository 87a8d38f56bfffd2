#include "control/keepers.h"

#include <utility>

namespace grey::kv {
namespace {

constexpr uint64_t kKeeperLookNs = 1'000'000'000;
constexpr uint64_t kKeeperMovingLookNs = 200'000'000;
constexpr uint64_t kTargetQueryNs = 2'000'000'000;
constexpr uint32_t kMaxShownReplicas = 64;

}  // namespace

Keepers::Keepers(Router* router, Refused refused)
    : router_(router),
      refused_(std::move(refused)),
      loop_(router->own_loop()),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))),
      query_(router) {}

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
  if (stopped_ || !router_->serving()) return;
  // Genesis is nobody's wish yet: there is nothing to ask the control group about.
  if (router_->current_topology()->control->revision == 0) {
    timer_->arm(loop_->now_ns() + kKeeperLookNs);
    return;
  }
  bool waiting = false;
  std::map<uint32_t, uint64_t> terms;
  for (ShardReplica* replica : router_->replicas()) {
    uint64_t term = 0;
    KeeperStep step = step_of(replica, &term);
    if (!step.replicas.empty()) terms[replica->group_number()] = term;
    waiting = waiting || !step.waits_for.empty();
    replica->waits_for = std::move(step.waits_for);
  }
  if (!terms.empty() && !query_.under_way()) {
    query_.ask(kTargetQueryNs, [this, terms](KvCode code, uint64_t revision) {
      const ControlState& control = *router_->current_topology()->control;
      if (!stopped_ && code == KvCode::ok && control.revision == revision) act(terms);
    });
  }
  const bool moving = !terms.empty() || waiting;
  timer_->arm(loop_->now_ns() + (moving ? kKeeperMovingLookNs : kKeeperLookNs));
}

// Everything is judged anew: the target is known to be the newest now, and has to be for the term
// in which it was asked for.
void Keepers::act(const std::map<uint32_t, uint64_t>& terms) {
  for (const auto& [group, asked_term] : terms) {
    ShardReplica* replica = router_->replica(group);
    uint64_t term = 0;
    const KeeperStep step = step_of(replica, &term);
    if (!step.replicas.empty() && term == asked_term) take(replica, step, term);
  }
}

void Keepers::take(ShardReplica* replica, const KeeperStep& step, uint64_t term) {
  const uint32_t group = replica->group_number();
  const uint64_t generation = router_->current_topology()->control->groups[group].generation;
  ++under_way_;
  const auto done = [this, group, last = step.last, replicas = step.replicas,
                     arrival = Arrival{term, generation}](Status status) {
    --under_way_;
    if (status.ok() && last) arrived_[group] = arrival;
    if (stopped_) {
      if (under_way_ == 0) std::exchange(stopped_, [] {})();
      return;
    }
    if (status.code == StatusCode::unsupported) {
      refusals_[group] = {arrival.generation, describe(status)};
      if (group == kControlGroup) refused_(replicas, status);
    }
    timer_->arm(loop_->now_ns() + (status.ok() ? 0 : kKeeperMovingLookNs));
  };
  replica->group()->reconfigure(step.replicas.data(), static_cast<uint32_t>(step.replicas.size()),
                                completion(done));
}

void Keepers::stop(std::function<void()> stopped) {
  timer_ = {};
  stopped_ = [] {};
  query_.stop([this, stopped = std::move(stopped)] {
    if (under_way_ == 0) return stopped();
    stopped_ = stopped;
  });
}

}  // namespace grey::kv
