#include "cluster/scheduler.h"

#include <algorithm>
#include <utility>

#include "control/levels.h"
#include "control/membership.h"
#include "layout/keyspace_levels.h"
#include "layout/placement.h"
#include "reserved/stray_scan.h"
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
  ControlState wanted;
  PlacerPlan plan;

  void work() {
    wanted = *state;
    advance_members(&wanted, seen, silent_since_ns, now_ms);
    advance_level(&wanted, seen, now_ms);
    advance_gossip_keys(&wanted, seen, gossip_keys, now_ms);
    plan = plan_targets(wanted, seen, &memory);
    wanted.cluster.replication_factor = plan.replication_factor;
    for (const NewTarget& target : plan.targets) wanted.groups[target.group] = target.target;
    advance_splits(&wanted, seen, &leaderless, now_ms);
    start_automatic_splits(&wanted, seen, plan, now_ms);
  }
  bool changes() const { return encode_control_state(wanted) != encode_control_state(*state); }
};

Scheduler::Scheduler(RouterShared* shared, Control* control, Gatherer* gatherer,
                     const Genesis* genesis)
    : shared_(shared),
      control_(control),
      gatherer_(gatherer),
      genesis_(genesis),
      loop_(shared->host->loop(0)),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void Scheduler::set_topology(const std::shared_ptr<const Topology>& topology) {
  const uint64_t before = topology_ ? topology_->control->revision : 0;
  const bool first = !topology_;
  topology_ = topology;
  if (first) return look();
  if (topology_->control->revision == before || !timer_) return;
  // Whoever hurried may have come before the change that it was about.
  // Only the first change arms the timer, or a stream of them would postpone planning indefinitely.
  if (std::exchange(changed_, true) || looking_) return;
  timer_->arm(loop_->now_ns() + (split_look_ns_ != 0 ? kSplitStepLookNs : kChangedLookNs));
}

void Scheduler::hurry() {
  hurried_ = true;
  idle_looks_ = 0;
  if (!looking_ && timer_) timer_->arm(loop_->now_ns());
}

bool Scheduler::is_silent(uint32_t number) const {
  const auto since = silent_since_ns_.find(number);
  return since != silent_since_ns_.end() && !shared_->routers[0]->linked_to(number) &&
         loop_->now_ns() >= since->second + kSilentNs;
}

void Scheduler::look_anew(std::function<void()> seen) {
  onlookers_.push_back({looks_ + 1, std::move(seen)});
  hurry();
}

void Scheduler::look() {
  if (looking_ || stopped_) return;
  looking_ = true;
  hurried_ = changed_ = false;
  ++looks_;
  control_->ask_leader([this](const ControlLeader& leader) { judge(leader); });
}

void Scheduler::judge(const ControlLeader& leader) {
  if (leader.node != topology_->own_number || stopped_) {
    term_ = split_look_ns_ = 0;
    latest_.reset();
    return rest(false);
  }
  if (term_ != leader.term) {
    memory_ = PlacerMemory();
    leaderless_.clear();
    silent_since_ns_.clear();
  }
  term_ = leader.term;
  if (topology_->control->revision == 0) {
    return gatherer_->gather_anew([this](const ClusterView& view) { found(view); });
  }
  gatherer_->gather_anew([this](const ClusterView& view) { plan(view); });
}

// Nobody has to finalize a cluster that has never run another version: its nodes begin at once to
// prepare for the highest level that all of them can write. Who does not tell its own is asked once
// more, and then taken for one like the others: should it be older, they refuse it until it is
// upgraded.
void Scheduler::found(const ClusterView& view) {
  const bool all = view.reports.size() == topology_->members.size();
  if (!all && !std::exchange(asked_again_, true)) return rest(true);
  const uint32_t common = level_of_reports(view);
  if (genesis_->is_new() || common < kKeyspaceLevel || topology_->hides_keyspace_keys()) {
    return found_at(common);
  }
  // A cluster of a release without a control state is also founded here, after its upgrade. If it
  // has keys that keyspaces would hide, the operator must finalize it.
  find_stray_keys(shared_->routers[0].get(), {loop_->now_ns() + kChangeNs, true, true},
                  [this, common](const StrayKeys& found) {
                    if (stopped_ || found.code != KvCode::ok) return rest(!stopped_);
                    found_at(found.revisions.empty() && !found.next ? common : kKeyspaceLevel - 1);
                  });
}

void Scheduler::found_at(uint32_t common) {
  log_line(shared_->host, LogLevel::info, "initializing the cluster's control state");
  const bool splits = genesis_->is_new() && common >= kSplitLevel;
  const auto as_founded = [common, splits](ControlState* state) {
    if (common > state->cluster.level) state->cluster.next_level = common;
    if (splits) {
      state->settings[kSplitSize.name] = std::to_string(kNewClusterSplitSize);
    }
    return state->revision == 0;
  };
  control_->writer()->change(as_founded, loop_->now_ns() + kChangeNs,
                             [this](KvCode) { rest(true); });
}

void Scheduler::plan(const ClusterView& view) {
  if (stopped_ || !view.topology || view.topology->control->revision == 0) return rest(true);
  auto look = std::make_shared<Look>();
  look->state = view.topology->control;
  look->seen = observe(view, loop_->now_ns());
  look->now_ms = shared_->host->clock()->wall_ms();
  look->gossip_keys = gossip_key_rules();
  look->memory = memory_;
  look->leaderless = leaderless_;
  for (const auto& [number, member] : look->state->members) {
    if (look->seen.heard.contains(number)) {
      silent_since_ns_.erase(number);
    } else {
      silent_since_ns_.emplace(number, loop_->now_ns());
    }
  }
  look->silent_since_ns = silent_since_ns_;
  const bool queued = submit(shared_->host->workers(), [this, look] {
    look->work();
    post(loop_, [this, look] { planned(look); });
  });
  if (!queued) rest(true);
}

void Scheduler::planned(const std::shared_ptr<Look>& look) {
  if (stopped_) return rest(false);
  memory_ = look->memory;
  leaderless_ = look->leaderless;
  split_look_ns_ = split_look_ns(look->wanted, look->now_ms);
  const PlacerPlan& plan = look->plan;
  const auto& members = look->state->members;
  const bool moving = !plan.targets.empty() || !plan.blockers.empty() || plan.moves_waiting != 0 ||
                      look->changes() || moving_groups(*look->state, look->seen, plan) != 0 ||
                      std::any_of(members.begin(), members.end(), comes_or_goes);
  latest_ = std::make_unique<ScheduleView>(
      ScheduleView{look->state, look->seen, plan, std::exchange(write_failed_, false)});
  idle_looks_ = look->changes() ? 0 : idle_looks_ + 1;
  if (!look->changes()) return rest(moving && idle_looks_ < kPatience);
  for (const NewTarget& target : plan.targets) {
    log_line(shared_->host, LogLevel::info, group_name(target.group),
             ": new placement, generation ", target.target.generation, ": ", target.reason);
  }
  change(std::move(look->wanted), look->state->revision);
}

GossipKeyRules Scheduler::gossip_key_rules() const {
  ConfigView* config = shared_->host->config();
  GossipKeyRules rules;
  rules.wanted = config->boolean("security.tls.enabled", false) && shared_->membership_keys &&
                 shared_->membership_keys->make_secret(rules.fresh.data());
  rules.period_ms = config->duration_ns("gossip_key_period", kGossipKeyPeriodNs) / 1'000'000;
  return rules;
}

// What was worked out holds for the state that it came from and for no other.
void Scheduler::change(ControlState wanted, uint64_t from_revision) {
  const auto edit = [wanted = std::move(wanted), from_revision](ControlState* state) {
    if (state->revision != from_revision) return false;
    *state = wanted;
    return true;
  };
  control_->writer()->change(edit, loop_->now_ns() + kChangeNs, [this](KvCode code) {
    write_failed_ = code != KvCode::ok;
    rest(true);
  });
}

void Scheduler::rest(bool moving) {
  looking_ = false;
  std::vector<Onlooker> waiting;
  waiting.swap(onlookers_);
  for (Onlooker& each : waiting) {
    if (each.look <= looks_ || stopped_) {
      each.seen();
    } else {
      onlookers_.push_back(std::move(each));
    }
  }
  if (stopped_) return std::exchange(stopped_, [] {})();
  uint64_t pause = changed_     ? kChangedLookNs
                   : term_ == 0 ? kFollowerLookNs
                   : moving     ? kMovingLookNs
                                : kQuietLookNs;
  if (split_look_ns_ != 0) pause = std::min(pause, split_look_ns_);
  timer_->arm(loop_->now_ns() + (hurried_ ? 0 : pause));
}

void Scheduler::stop(Stopped stopped) {
  timer_ = {};
  stopped_ = [] {};
  if (!looking_) {
    for (const Onlooker& each : std::exchange(onlookers_, {})) each.seen();
    return stopped();
  }
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
