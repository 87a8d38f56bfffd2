#include "cluster/scheduler.h"

#include <algorithm>
#include <utility>

#include "cluster/consensus_limits.h"
#include "control/levels.h"
#include "control/membership.h"
#include "layout/keyspace_levels.h"
#include "layout/outages.h"
#include "layout/placement.h"
#include "layout/short_revisions.h"
#include "rebuild/rebuild_job.h"
#include "reserved/stray_scan.h"
#include "runtime/loops.h"
#include "split/auto_split.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMovingLookNs = 1'000'000'000;
constexpr uint64_t kChangedLookNs = 200'000'000;
constexpr uint64_t kSplitStepLookNs = 50'000'000;
constexpr uint64_t kQuietLookNs = 10'000'000'000;
// What waits for so many looks, as for a node that is away, is looked at as seldom as a quiet
// cluster.
constexpr uint32_t kPatience = 60;
constexpr uint64_t kFollowerLookNs = 1'000'000'000;
constexpr uint64_t kChangeNs = 5'000'000'000;
constexpr uint64_t kGossipKeyPeriodNs = 30 * 24 * 3600 * uint64_t{1'000'000'000};

bool comes_or_goes(const std::pair<const uint32_t, Member>& each) {
  return each.second.state == MemberPhase::joining || each.second.state == MemberPhase::draining;
}

// Whether the keyspaces have short revisions from the start.
bool starts_short(const GenesisRecord& record, bool is_new) {
  const RestoredFrom& restored = record.settings.restored;
  if (restored.begin_index == 0) return is_new;
  return restored.has_short_revisions && record.revisions.lead == 0;
}

// The steps of a small split follow each other quickly. Returns 0 if no split job needs a look.
uint64_t split_look_ns(const ControlState& state, uint64_t now_ms) {
  constexpr uint64_t kRecentMs = 2000;
  for (const auto& [children, split] : state.splits) {
    if (split.phase <= SplitPhase::committed && ms_between(now_ms, split.changed_ms) < kRecentMs)
      return kSplitStepLookNs;
  }
  return has_running_splits(state) ? kMovingLookNs : 0;
}

}  // namespace

// One look, from the reports to the state that is wanted. It is worked out on a worker.
struct Scheduler::Look {
  std::shared_ptr<const ControlState> state;
  Observations seen;
  std::map<uint32_t, uint64_t> silent_since_ns;
  uint64_t now_ms = 0;
  GossipKeyRules gossip_keys;
  PlacerMemory memory;
  LeaderlessSince leaderless;
  OutageClock outages;
  ControlState wanted;
  PlacerPlan plan;

  void work() {
    wanted = *state;
    advance_members(&wanted, seen, silent_since_ns, now_ms);
    advance_level(&wanted, seen, now_ms);
    advance_keyspace_revisions(&wanted, seen);
    advance_gossip_keys(&wanted, seen, gossip_keys, now_ms);
    outages.see(wanted, seen);
    advance_rebuilds(&wanted, seen, outages, now_ms);
    plan = plan_targets(wanted, seen, &memory);
    wanted.cluster.replication_factor = plan.replication_factor;
    for (const NewTarget& target : plan.targets) wanted.groups[target.group] = target.target;
    note_rebuild_obstacles(&wanted, seen, plan);
    advance_splits(&wanted, seen, &leaderless, now_ms);
    start_automatic_splits(&wanted, seen, plan, now_ms);
  }
  bool changes() const { return encode_control_state(wanted) != encode_control_state(*state); }
};

Scheduler::Scheduler(RouterShared* shared, Control* control, Gatherer* gatherer,
                     const Genesis* genesis)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      control_(control),
      gatherer_(gatherer),
      genesis_(genesis) {}

void Scheduler::set_topology(const std::shared_ptr<const Topology>& topology) {
  const uint64_t before = topology_ ? topology_->control->revision : 0;
  const bool first = !topology_;
  topology_ = topology;
  if (first) return scope_.spawn(run());
  if (topology_->control->revision == before) return;
  // Whoever hurried may have come before the change that it was about.
  // Only the first change moves the look, or a stream of them would postpone planning indefinitely.
  if (std::exchange(changed_, true)) return;
  look_in(split_look_ns_ != 0 ? kSplitStepLookNs : kChangedLookNs);
}

void Scheduler::hurry() {
  hurried_ = true;
  idle_looks_ = 0;
  look_in(0);
}

// No effect during a look, whose end decides about the next one.
void Scheduler::look_in(uint64_t delay_ns) {
  next_look_ns_ = scope_.now_ns() + delay_ns;
  rescheduled_.notify();
}

bool Scheduler::is_silent(uint32_t number) const {
  const auto since = silent_since_ns_.find(number);
  return since != silent_since_ns_.end() && !shared_->routers[0]->linked_to(number) &&
         scope_.now_ns() >= since->second + kSilentNs;
}

Async<bool> Scheduler::look_anew() {
  hurry();
  if (looking_) co_await scope_.wait(&looked_);
  co_return co_await scope_.wait(&looked_);
}

Async<> Scheduler::run() {
  while (!scope_.stopping()) {
    hurried_ = changed_ = false;
    looking_ = true;
    const bool moving = co_await look();
    looking_ = false;
    looked_.notify();
    uint64_t pause = changed_     ? kChangedLookNs
                     : term_ == 0 ? kFollowerLookNs
                     : moving     ? kMovingLookNs
                                  : kQuietLookNs;
    if (split_look_ns_ != 0) pause = std::min(pause, split_look_ns_);
    pause = std::min(pause, outage_round_ns(*topology_->control));
    look_in(hurried_ ? 0 : pause);
    bool rescheduled = true;
    while (rescheduled) rescheduled = co_await scope_.wait(&rescheduled_, next_look_ns_);
  }
}

Async<bool> Scheduler::look() {
  const ControlLeader leader = co_await control_->leader();
  if (leader.node != topology_->own_number || scope_.stopping()) {
    term_ = split_look_ns_ = 0;
    latest_.reset();
    co_return false;
  }
  if (term_ != leader.term) {
    memory_ = PlacerMemory();
    leaderless_.clear();
    outages_ = OutageClock();
    silent_since_ns_.clear();
  }
  term_ = leader.term;
  const bool is_founded = topology_->control->revision != 0;
  const Gatherer::View view = co_await gatherer_->gather_anew();
  if (scope_.stopping()) co_return false;
  if (is_founded) co_return co_await plan(*view);
  co_await found(*view);
  co_return true;
}

// Nobody has to finalize a cluster that has never run another version: its nodes begin at once to
// prepare for the highest level that all of them can write. Who does not tell its own is asked once
// more, and then taken for one like the others: should it be older, they refuse it until it is
// upgraded.
Async<> Scheduler::found(const ClusterView& view) {
  const bool all = view.reports.size() == topology_->members.size();
  if (!all && !std::exchange(asked_again_, true)) co_return;
  uint32_t common = level_of_reports(view);
  // A cluster of a release without a control state is also founded here, after its upgrade. If it
  // has keys that keyspaces would hide, the operator must finalize it.
  if (!genesis_->is_new() && common >= kKeyspaceLevel && !topology_->hides_keyspace_keys()) {
    const StrayScan scan{scope_.now_ns() + kChangeNs, true, true};
    const StrayKeys stray = co_await find_stray_keys(shared_->routers[0].get(), scan);
    if (scope_.stopping() || stray.code != KvCode::ok) co_return;
    if (!stray.revisions.empty() || stray.next) common = kKeyspaceLevel - 1;
  }
  log_line(shared_->host, LogLevel::info, "initializing the cluster's control state");
  const bool splits = genesis_->is_new() && common >= kSplitLevel;
  const bool rebuilds = genesis_->is_new() && common >= kRebuildLevel &&
                        why_members_are_fixed(shared_->consensus).empty();
  const bool is_short =
      common >= kKeyspaceExtensionsLevel && starts_short(topology_->record, genesis_->is_new());
  const auto as_founded = [common, splits, rebuilds, is_short](ControlState* state) {
    if (is_short) adopt_short_revisions(state);
    if (common > state->cluster.level) state->cluster.next_level = common;
    if (splits) {
      state->settings[kSplitSize.name] = std::to_string(kNewClusterSplitSize);
    }
    if (rebuilds) state->settings[kRebuildAfter.name] = std::to_string(kNewClusterRebuildAfterS);
    return state->revision == 0;
  };
  co_await control_->writer()->change(as_founded, scope_.now_ns() + kChangeNs);
}

// Only a flush shows whether the engine is durable.
Async<> Scheduler::flush_young_engine() {
  if (shared_->storage->durable_index(kControlGroup) != 0) co_return;
  Awaited<Status> flushed;
  shared_->storage->submit_flush(scope_.loop(), completion(flushed.callback()));
  (void)co_await flushed;
}

Async<bool> Scheduler::plan(const ClusterView& view) {
  if (!view.topology || view.topology->control->revision == 0) co_return true;
  Look look;
  look.state = view.topology->control;
  look.seen = observe(view, scope_.now_ns());
  if (has_running_splits(*look.state)) co_await flush_young_engine();
  look.seen.has_durable_engine = shared_->storage->durable_index(kControlGroup) != 0;
  look.now_ms = shared_->host->clock()->wall_ms();
  look.gossip_keys = gossip_key_rules();
  look.memory = memory_;
  look.leaderless = leaderless_;
  look.outages = outages_;
  for (const auto& [number, member] : look.state->members) {
    if (look.seen.heard.contains(number)) {
      silent_since_ns_.erase(number);
    } else {
      silent_since_ns_.emplace(number, scope_.now_ns());
    }
  }
  look.silent_since_ns = silent_since_ns_;
  const auto work = [&look] { look.work(); };
  const bool worked = co_await on_worker(scope_.loop(), shared_->host->workers(), work);
  if (!worked || scope_.stopping()) co_return true;

  memory_ = look.memory;
  leaderless_ = look.leaderless;
  outages_ = look.outages;
  split_look_ns_ = split_look_ns(look.wanted, look.now_ms);
  const PlacerPlan& plan = look.plan;
  const auto& members = look.state->members;
  const bool moving = !plan.targets.empty() || !plan.blockers.empty() || plan.moves_waiting != 0 ||
                      look.changes() || moving_groups(*look.state, look.seen, plan) != 0 ||
                      std::any_of(members.begin(), members.end(), comes_or_goes);
  latest_ = std::make_unique<ScheduleView>(
      ScheduleView{look.state, look.seen, plan, std::exchange(write_failed_, false)});
  idle_looks_ = look.changes() ? 0 : idle_looks_ + 1;
  if (!look.changes()) co_return idle_looks_ < kPatience && moving;
  for (const NewTarget& target : plan.targets) {
    log_line(shared_->host, LogLevel::info, group_name(target.group),
             ": new placement, generation ", target.target.generation, ": ", target.reason);
  }
  // What was worked out holds for the state that it came from and for no other.
  const auto edit = [&look](ControlState* state) {
    if (state->revision != look.state->revision) return false;
    *state = look.wanted;
    return true;
  };
  const KvCode code = co_await control_->writer()->change(edit, scope_.now_ns() + kChangeNs);
  write_failed_ = code != KvCode::ok;
  co_return true;
}

GossipKeyRules Scheduler::gossip_key_rules() const {
  ConfigView* config = shared_->host->config();
  GossipKeyRules rules;
  rules.wanted = config->boolean("security.tls.enabled", false) && shared_->membership_keys &&
                 shared_->membership_keys->make_secret(rules.fresh.data());
  rules.period_ms = config->duration_ns("gossip_key_period", kGossipKeyPeriodNs) / 1'000'000;
  return rules;
}

}  // namespace grey::kv
