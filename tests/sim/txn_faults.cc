#include "txn_faults.h"

#include <iterator>
#include <utility>

#include "grey/glue/mark.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

constexpr const char* kStepNames[] = {"submit", "prepare", "commit", "resolve", "verdict"};
constexpr TxnStep kTrappedSteps[] = {TxnStep::submit, TxnStep::prepare, TxnStep::prepare,
                                     TxnStep::commit, TxnStep::commit,  TxnStep::resolve,
                                     TxnStep::verdict};

void mark_kill_after(TxnStep step) {
  if (step == TxnStep::submit) GREY_MARK("sim: a coordinator is killed after a submit");
  if (step == TxnStep::prepare) GREY_MARK("sim: a coordinator is killed after a prepare");
  if (step == TxnStep::commit) GREY_MARK("sim: a coordinator is killed after a commit");
  if (step == TxnStep::resolve) GREY_MARK("sim: a coordinator is killed after a resolve");
  if (step == TxnStep::verdict) GREY_MARK("sim: a coordinator is killed after a verdict");
}

}  // namespace

TxnFaults::TxnFaults(SimCluster* cluster)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      frequent_(has_frequent_txn_faults(cluster->options())),
      focus_(focus_of(cluster->options())) {
  for (const Fault fault :
       {&TxnFaults::kill_coordinator, &TxnFaults::replay_clock, &TxnFaults::pause_coordinator,
        &TxnFaults::isolate_coordinator, &TxnFaults::delay_coordinator, &TxnFaults::kill_leader}) {
    // A recovery plan reports wall-clock times, which are only as exact as the clocks.
    const bool possible =
        fault != &TxnFaults::replay_clock || scenario_of(cluster->options()) != Scenario::recovery;
    if (random_.chance(40) && possible) allowed_.push_back(fault);
  }
}

void TxnFaults::start(std::function<bool()> starving) {
  if (has_scripted_focus(cluster_->options())) return;
  starving_ = std::move(starving);
  stopped_ = false;
  const bool general = focus_ == TxnFocus::general;
  if (!general || !allowed_.empty()) set_trap();
  if (focus_ == TxnFocus::leases || (general && frequent_ && random_.chance(70))) {
    delay_random_link();
  }
}

TxnFaults::Trap TxnFaults::choose_trap() {
  if (focus_ == TxnFocus::leases) return {TxnStep::prepare, &TxnFaults::delay_coordinator};
  if (focus_ == TxnFocus::puts) return {TxnStep::prepare, &TxnFaults::kill_leader};
  if (focus_ == TxnFocus::outages) return {TxnStep::commit, &TxnFaults::withhold_response};
  return {kTrappedSteps[random_.below(std::size(kTrappedSteps))],
          allowed_[random_.below(allowed_.size())]};
}

void TxnFaults::set_trap() {
  const uint64_t longest_ms = !frequent_ ? 16'000 : focus_ == TxnFocus::general ? 1'200 : 600;
  cluster_->after_ms(random_.between(longest_ms / 16, longest_ms), [this] {
    if (stopped_) return;
    trap_ = choose_trap();
    set_trap();
  });
}

// Without a delay, the fault precedes the response. With one, it falls into the next step.
void TxnFaults::on_step(const TxnEvent& event) {
  if (event.step == TxnStep::prepare && event.coordinator == held_clock_) held_clock_ = 0;
  if (stopped_ || !trap_ || trap_->step != event.step || starving_()) return;
  const uint64_t delay_us =
      focus_ == TxnFocus::general && random_.chance(50) ? random_.below(3000) : 0;
  cluster_->world().after(delay_us * testkit::kMicrosecondNs, nullptr,
                          [this, event, fault = trap_->fault] {
                            if (!stopped_) (this->*fault)(event);
                          });
  trap_.reset();
}

// Raft commits through the other links, so the steps of transactions overtake each other.
void TxnFaults::delay_random_link() {
  if (stopped_) return;
  const auto from = static_cast<uint32_t>(random_.between(1, cluster_->size()));
  const auto to = static_cast<uint32_t>(random_.between(1, cluster_->size()));
  const uint64_t longest_ms = focus_ == TxnFocus::leases ? 80 : 250;
  block(from, to, random_.between(5, longest_ms));
  const uint64_t links = uint64_t{cluster_->size()} * cluster_->size();
  cluster_->after_ms(random_.below((focus_ == TxnFocus::leases ? 5 : 10) * longest_ms / links),
                     [this] { delay_random_link(); });
}

void TxnFaults::block(uint32_t from, uint32_t to, uint64_t length_ms) {
  cluster_->network().block(from, to);
  ++blocks_[{from, to}];
  cluster_->after_ms(length_ms, [this, from, to] {
    if (--blocks_[{from, to}] == 0) cluster_->network().unblock(from, to);
  });
}

// The long ones outlast a home shard's wait for the coordinator.
uint64_t TxnFaults::outage_ms() {
  return random_.chance(20) ? random_.between(5500, 7500) : random_.between(20, 1500);
}

void TxnFaults::trace(const char* fault, const TxnEvent& event) {
  cluster_->trace(std::string("FAULT: ") + fault + " after a " +
                  kStepNames[static_cast<size_t>(event.step)] + " of node-" +
                  std::to_string(event.coordinator) + " at node-" + std::to_string(event.leader));
}

void TxnFaults::kill_coordinator(const TxnEvent& event) {
  const uint32_t machine = event.coordinator;
  if (!cluster_->daemon(machine)) return;
  trace("coordinator killed", event);
  mark_kill_after(event.step);
  random_.chance(25) ? cluster_->cut_power(machine) : cluster_->kill(machine);
  cluster_->after_ms(random_.between(5, 1500), [this, machine] { cluster_->start(machine); });
}

// The coordinator restarts with its clock set back, so that its next birth repeats this one.
void TxnFaults::replay_clock(const TxnEvent& event) {
  const uint32_t machine = event.coordinator;
  if (event.birth == 0 || held_clock_ != 0 || !cluster_->daemon(machine)) return;
  trace("coordinator restarted with its clock set back", event);
  GREY_MARK("sim: a coordinator restarts with its clock set back");
  cluster_->kill(machine);
  cluster_->start(machine);
  held_clock_ = machine;
  hold_clock(machine, event.birth / testkit::kMillisecondNs,
             cluster_->world().now_ns() + 2 * testkit::kSecondNs);
}

void TxnFaults::hold_clock(uint32_t machine, uint64_t wall_ms, uint64_t until_ns) {
  if (held_clock_ != machine) return;
  testkit::SimClock& clock = cluster_->node(machine).clock();
  clock.jump_wall_ms(static_cast<int64_t>(wall_ms - clock.wall_ms()));
  if (stopped_ || cluster_->world().now_ns() >= until_ns) held_clock_ = 0;
  cluster_->world().after(250 * testkit::kMicrosecondNs, nullptr,
                          [=, this] { hold_clock(machine, wall_ms, until_ns); });
}

// If connections are reset too, it loses the response that was on its way.
void TxnFaults::pause_coordinator(const TxnEvent& event) {
  SimDaemon* daemon = cluster_->daemon(event.coordinator);
  if (!daemon) return;
  trace("coordinator paused", event);
  daemon->process()->pause_until(cluster_->world().now_ns() +
                                 outage_ms() * testkit::kMillisecondNs);
  if (random_.chance(30)) cluster_->network().reset_connections(100);
}

// An isolated coordinator gives up at once. This one keeps its other links, so it waits: three
// seconds for the response, and then for a relay, until the home shard has erased the decision.
void TxnFaults::withhold_response(const TxnEvent& event) {
  constexpr uint64_t kBeforeLinkTimeoutMs = 2800;
  const uint64_t now_ns = cluster_->world().now_ns();
  if (now_ns < withheld_until_ns_ || event.coordinator == event.leader) return;
  trace("response withheld", event);
  const uint64_t length_ms = random_.between(5250, 5500);
  withheld_until_ns_ = now_ns + length_ms * testkit::kMillisecondNs;
  block(event.leader, event.coordinator, length_ms);
  block(event.coordinator, event.leader, length_ms);
  cluster_->after_ms(kBeforeLinkTimeoutMs, [this, event, length_ms] {
    for (uint32_t other = 1; other <= cluster_->size() && !stopped_; ++other) {
      block(event.coordinator, other, length_ms - kBeforeLinkTimeoutMs);
    }
  });
}

void TxnFaults::isolate_coordinator(const TxnEvent& event) {
  trace("coordinator isolated", event);
  const uint64_t length_ms = outage_ms();
  for (uint32_t other = 1; other <= cluster_->size(); ++other) {
    block(event.coordinator, other, length_ms);
    block(other, event.coordinator, length_ms);
  }
}

// Its next steps reach the other shards late, each after its own delay.
void TxnFaults::delay_coordinator(const TxnEvent& event) {
  trace("coordinator's messages delayed", event);
  for (uint32_t other = 1; other <= cluster_->size(); ++other) {
    if (other != event.leader) block(event.coordinator, other, random_.between(20, 400));
  }
}

// Its successor may not have applied the step yet.
void TxnFaults::kill_leader(const TxnEvent& event) {
  trace("shard leader killed", event);
  const uint32_t machine = event.leader;
  if (!cluster_->daemon(machine)) return;
  cluster_->kill(machine);
  cluster_->after_ms(random_.between(5, 500), [this, machine] { cluster_->start(machine); });
}

}  // namespace grey::sim
