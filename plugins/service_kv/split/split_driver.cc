#include "split/split_driver.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"
#include "grey/glue/status.h"
#include "layout/move_settings.h"
#include "layout/placement.h"
#include "layout/revision_floor.h"
#include "runtime/loops.h"
#include "shard/engine_backlog.h"
#include "shard/revision.h"
#include "split/auto_split.h"
#include "split/parent_pages.h"
#include "split/split_edits.h"

namespace grey::kv {

namespace {

constexpr uint64_t kSplitRetryNs = 100'000'000;
constexpr uint64_t kForkWaitNs = 20'000'000;
constexpr uint64_t kSplitCallNs = 2'000'000'000;
constexpr uint64_t kDrainNs = 1'000'000'000;
constexpr uint64_t kMaxDrainNs = 4'000'000'000;  // where commits are slow
constexpr uint64_t kDrainPollNs = 5'000'000;
constexpr uint64_t kDrainPauseNs = 3'000'000'000;  // after a drain that has failed
constexpr uint64_t kChildCheckNs = 30'000'000'000;
constexpr uint64_t kSealedElections = 5;  // how long a sealed parent waits for its children
constexpr uint64_t kPacedRoundsPerSecond = 4;
constexpr uint64_t kThrottledTimeouts = 2;  // of loads; then a stalled copy releases the writers
constexpr uint32_t kMaxSplitAttempts = 3;
constexpr uint64_t kCensusSpeedup = 8;  // over the copy, because it only reads

constexpr char kUnreadableParent[] =
    "its leader's replica is unreadable or differs from the others";
constexpr char kNoControlQuorum[] = "the control group has no quorum, or this node lags behind it";

// It probably waits for a shard that is down, and a drain would refuse other transactions in vain.
bool has_old_txn(const TxnTable& table, uint64_t now_ns, uint64_t drain_ns) {
  return std::ranges::any_of(
             table.locks,
             [=](const auto& each) { return each.second->since_ns + drain_ns < now_ns; }) ||
         std::ranges::any_of(table.decisions, [=](const auto& each) {
           return each.second.since_ns + drain_ns < now_ns;
         });
}

struct SplitProposal final : WriteProposal, Awaited<bool> {
  void resolved(ProposalOutcome outcome, Status, uint64_t) noexcept override {
    set(outcome == ProposalOutcome::committed);
  }
};

struct LeadershipRead final : ReadDone, Awaited<bool> {
  void readable(Status status) noexcept override { set(status.ok()); }
};

// On loop 0.
Async<> write_split_edit(Control* control, ControlWriter::Edit edit, KvCode* code) {
  const uint64_t deadline_ns = control->scope()->now_ns() + kSplitCallNs;
  *code = co_await control->writer()->change(std::move(edit), deadline_ns);
}

}  // namespace

void SplitDriver::start(Router* router, Control* control, ShardReplica* replica) {
  if (!router->calls()->stopping()) router->calls()->spawn(drive(router, control, replica));
}

Async<> SplitDriver::drive(Router* router, Control* control, ShardReplica* replica) {
  replica->has_split_driver = true;
  SplitDriver driver(router, control, replica);
  co_await driver.run_steps();
  replica->split_progress = {};
  replica->drains_until_ns = 0;
  replica->split_throttle().reset();
  replica->has_split_driver = false;
  // The replica may have become the leader of a later term meanwhile.
  if (!router->calls()->stopping()) replica->update_keepers();
}

SplitDriver::Pause SplitDriver::retry(std::string waits_for) {
  return {kSplitRetryNs, std::move(waits_for)};
}

SplitDriver::SplitDriver(Router* router, Control* control, ShardReplica* replica)
    : router_(router),
      control_(control),
      replica_(replica),
      group_(replica->group_number()),
      term_(replica->status().term),
      generation_(replica->health().generation()) {}

bool SplitDriver::leads() {
  replica_->refresh();
  return !router_->calls()->stopping() && replica_->group() && !replica_->closing() &&
         replica_->leads() && replica_->status().term == term_ &&
         replica_->health().generation() == generation_;
}

bool SplitDriver::knows_state() {
  if (!leads()) return false;
  const KvMachine* machine = replica_->machine();
  // The state includes a batch that the engine may not have yet.
  return machine->txns().known() && machine->knows_time() &&
         machine->position() >= std::max(handover().attempt, handover().seal_revision);
}

// The children must not inherit data that may be wrong.
const Handover* SplitDriver::readable_handover() {
  return knows_state() && *replica_->health().problem() == '\0' ? &handover() : nullptr;
}

Async<> SplitDriver::run_steps() {
  bool is_confirmed = false;  // the replica has applied all entries of earlier terms
  Pause pause;
  while (!router_->calls()->stopping()) {
    replica_->split_progress.waits_for = pause.waits_for;
    co_await router_->calls()->sleep(pause.delay_ns);
    log_outcome();
    if (!leads() || router_->map().is_gone(group_)) break;
    if (!is_confirmed) {
      LeadershipRead read;
      replica_->group()->read_index(kSplitCallNs, &read);
      is_confirmed = co_await read;
      pause = is_confirmed ? Pause() : retry("its leader has no quorum");
    } else if (!knows_state()) {
      pause = retry(kUnreadableParent);
    } else if (has_work()) {
      pause = co_await step();
    } else {
      break;
    }
  }
}

bool SplitDriver::has_work() const {
  const ShardMap& map = router_->map();
  if (!replica_->machine()->is_complete()) return map.is_gone(map.parent_of(group_));
  return map.children_of(group_) != 0 || handover().phase != HandoverPhase::none;
}

Async<SplitDriver::Pause> SplitDriver::step() {
  if (!replica_->machine()->is_complete()) {
    const uint64_t lead = router_->current_topology()->record.revisions.lead;
    return propose({SplitVerb::open, revision_floor(router_->host()->clock()->wall_ms(), lead)});
  }
  const uint32_t children = router_->map().children_of(group_);
  if (children == 0) return abort_unplanned();
  const Split& split = router_->current_topology()->control->splits.at(children);
  const SplitPlanId plan{children, split.epoch};
  if (progress_.plan != plan) {
    progress_ = {plan, replica_->split_throttle().journaled_bytes()};
    replica_->split_throttle().reset();
    if (!split.is_committed())
      log_line(router_->host(), LogLevel::info, group_name(group_), ": splitting into shards ",
               shard_of_group(children), " and ", shard_of_group(children + 1));
  }
  return split.is_committed() ? supply_children(plan) : drive_plan(plan, split);
}

void SplitDriver::log_outcome() {
  const Splits& splits = router_->current_topology()->control->splits;
  const auto found = splits.find(progress_.plan.children);
  if (found == splits.end() || found->second.phase == SplitPhase::copying) return;
  if (std::exchange(logged_children_, found->first) == found->first) return;
  const Split& split = found->second;
  log_line(router_->host(), split.failed ? LogLevel::warning : LogLevel::info, group_name(group_),
           split.is_committed() ? ": the split is committed" : ": the split was abandoned: ",
           split.note);
}

Async<SplitDriver::Pause> SplitDriver::drive_plan(SplitPlanId plan, const Split& split) {
  const Handover& parent = handover();
  if (parent.phase != HandoverPhase::none && parent.plan != plan) return abort_unplanned();
  const Topology& topology = *router_->current_topology();
  const ChildLoader* loader = progress_.loader && progress_.loader->attempt() == parent.attempt
                                  ? progress_.loader.get()
                                  : nullptr;
  if (loader && loader->has_foreign_child())
    return abandon(plan, "a new shard holds the data of an earlier attempt", false);
  if (parent.phase == HandoverPhase::sealed) {
    if (loader && loader->is_complete()) return commit(plan);
    if (!progress_.sealed_ns) progress_.sealed_ns = now_ns();
    const bool is_overdue =
        now_ns() > *progress_.sealed_ns + kSealedElections * topology.election_timeout_ns;
    if (is_overdue && split.epoch == topology.control->cluster.epoch) return abandon_sealed(plan);
    return load(plan, parent.attempt);
  }
  if (split.cancelled) return abandon(plan, "", false);
  if (split.epoch != topology.control->cluster.epoch)
    return abandon(plan, "a recovery interrupted it", false);
  if (parent.phase == HandoverPhase::none) {
    if (!split.forks() || plan.follows(replica_->machine()->split().fork.plan))
      return measure(plan);
    return abandon(plan, "the changes during the copy exceeded their limit or the free disk space",
                   false);
  }
  if (split.forks() && !progress_.has_reached_children) return await_forks(plan);
  if (loader && loader->is_current()) return drain_and_seal(plan, parent.attempt);
  return load(plan, parent.attempt);
}

// A recovery or a repair can leave a child of a committed split incomplete, and the parent
// unsealed.
Async<SplitDriver::Pause> SplitDriver::supply_children(SplitPlanId plan) {
  replica_->drains_until_ns = 0;
  const uint64_t epoch = router_->current_topology()->control->cluster.epoch;
  if (progress_.loader && progress_.loader->is_complete()) {
    progress_ = {.plan = plan, .checked_ns = now_ns(), .checked_epoch = epoch};
    replica_->split_progress = {};
  }
  if (progress_.checked_ns != 0 && now_ns() < progress_.checked_ns + kChildCheckNs &&
      epoch == progress_.checked_epoch) {
    co_return retry();
  }
  const Handover& parent = handover();
  if (parent.phase == HandoverPhase::sealed) co_return co_await load(plan, parent.attempt);
  if (!progress_.loader || !progress_.loader->knows_children()) co_return co_await load(plan, 0);
  GREY_MARK("split: a recovered parent is sealed again");
  const SplitCommand begin{.verb = SplitVerb::begin, .plan = plan};
  if (parent.phase == HandoverPhase::none) co_return co_await propose(begin);
  const SplitCommand seal{
      .verb = SplitVerb::seal, .attempt = parent.attempt, .ignores_locks = true};
  co_return co_await propose(seal);
}

// The plan was abandoned, or a recovery has lost it. An outdated control state would look the same.
Async<SplitDriver::Pause> SplitDriver::abort_unplanned() {
  replica_->drains_until_ns = 0;
  const SplitPlanId plan = handover().plan;
  const SplitCommand abort{.verb = SplitVerb::abort, .attempt = handover().attempt};
  const std::optional<Pause> outdated = co_await confirm_control_state();
  if (outdated) co_return *outdated;
  const ControlState& state = *router_->current_topology()->control;
  const auto found = state.splits.find(plan.children);
  const bool is_known = found != state.splits.end() && found->second.parent == group_ &&
                        found->second.epoch == plan.epoch;
  // Until a recovery is recorded, other survivors may still contribute the plan and its commit.
  const bool is_over =
      is_known ? found->second.phase == SplitPhase::abandoned : state.cluster.epoch > plan.epoch;
  if (!is_over || !router_->map().is_live(group_)) co_return retry();
  co_return co_await propose(abort);
}

Async<SplitDriver::Pause> SplitDriver::measure(SplitPlanId plan) {
  if (const std::optional<Pause> pause = pause_before_read()) co_return *pause;
  // The recovery may have cut a fork off the log, and will end this plan.
  if (epoch_of(term_) > plan.epoch) co_return retry();
  replica_->split_progress.step = SplitStep::measuring;
  SlotCensus& census =
      progress_.census ? *progress_.census : progress_.census.emplace(router_->map().slots(group_));
  if (!progress_.census_cursor.starts_with(kCopyStage)) co_return co_await begin_copy(plan, census);
  constexpr uint64_t kWholeJournal = UINT64_MAX - 1;
  const ParentPage page =
      co_await read_parent_page(router_, group_, kWholeJournal, progress_.census_cursor, "");
  if (leads()) replica_->health().report(page.status);
  if (!page.status.ok()) co_return retry("its leader cannot read it: " + describe(page.status));
  census.add(page.records);
  progress_.census_cursor = page.next;
  pace(page.bytes() / kCensusSpeedup);
  co_return Pause();
}

Async<SplitDriver::Pause> SplitDriver::begin_copy(SplitPlanId plan, const SlotCensus& census) {
  const ControlState& state = *router_->current_topology()->control;
  const std::string needless =
      why_not_worth_splitting(state, state.splits.at(plan.children), census.key_bytes());
  if (!needless.empty()) return abandon(plan, needless, true);
  if (const std::optional<uint32_t> slot = census.dominant_slot()) {
    return abandon(plan,
                   "one hash tag fills it: slot " + std::to_string(*slot) +
                       " has at least 90% of its data, and a slot cannot be divided. Spread those "
                       "keys over several hash tags",
                   true);
  }
  if (progress_.attempts == kMaxSplitAttempts) {
    return abandon(plan,
                   "the changes during the copy exceeded their limit or the free disk space " +
                       std::to_string(kMaxSplitAttempts) +
                       " times; free disk space or reduce the writes",
                   true);
  }
  const bool forks = state.splits.at(plan.children).forks();
  return propose({.verb = SplitVerb::begin, .plan = plan, .bytes = census.bytes(), .forks = forks});
}

// The children have no leader until a majority of the nodes has forked, which is no obstacle.
Async<SplitDriver::Pause> SplitDriver::await_forks(SplitPlanId plan) {
  SplitReport& report = replica_->split_progress;
  report.step = SplitStep::copying;
  const ForkProgress fork = replica_->fork_progress;
  if (fork.is_running || replica_->fork_source.handover.plan == plan) {
    report.copied_bytes = fork.copied_bytes;
    report.total_bytes = std::max(handover().bytes, fork.copied_bytes);
    if (!fork.lacks_space) co_return Pause{kForkWaitNs};
    co_return retry("its leader has no disk space; free some, or cancel the split");
  }
  Pause pause = co_await load(plan, handover().attempt);
  progress_.has_reached_children = progress_.loader && progress_.loader->has_had_response();
  if (progress_.loader && !progress_.has_reached_children) pause.waits_for.clear();
  co_return pause;
}

// A long wait is divided, because it would hold up a cancellation.
std::optional<SplitDriver::Pause> SplitDriver::pause_before_read() {
  if (!readable_handover()) return retry(kUnreadableParent);
  const uint64_t resume_ns = paced_ns_ + paced_bytes_ * 1'000'000'000 / copy_rate();
  if (now_ns() >= resume_ns) return std::nullopt;
  renew_throttle();
  return Pause{std::min(resume_ns - now_ns(), kSplitRetryNs)};
}

void SplitDriver::pace(uint64_t bytes) {
  paced_ns_ = now_ns();
  paced_bytes_ = bytes;
}

// No write waits for the sake of snapshot_rate, and none fails for the sake of compactions.
uint64_t SplitDriver::copy_rate() {
  const SplitThrottle& throttle = replica_->split_throttle();
  uint64_t rate = kSnapshotRate.value_in(*router_->current_topology()->control);
  if (rate == 0 || throttle.may_soon_delay()) rate = UINT64_MAX;
  if (throttle.may_soon_refuse() || !has_compaction_backlog(router_->storage_engine())) return rate;
  GREY_MARK("split: the copy yields to compactions");
  return std::min(rate, kBacklogCopyRate);
}

void SplitDriver::renew_throttle() {
  if (!progress_.loader || handover().phase != HandoverPhase::copying) return;
  const uint64_t until_ns = now_ns() + kThrottledTimeouts * progress_.loader->timeout_ns();
  replica_->split_throttle().renew(now_ns(), until_ns);
}

void SplitDriver::credit_writers(ChildLoader::Advance advance) {
  renew_throttle();
  SplitThrottle& throttle = replica_->split_throttle();
  // Half a window, so that the next round reaches the end of the journal again.
  if (progress_.loader->is_current())
    return throttle.caught_up(progress_.loader->window().bytes() / 2);
  throttle.copied(advance.copied);
  throttle.replayed(advance.replayed);
}

Async<SplitDriver::Pause> SplitDriver::load(SplitPlanId plan, uint64_t attempt) {
  if (const std::optional<Pause> pause = pause_before_read()) co_return *pause;
  if (!progress_.loader || progress_.loader->attempt() != attempt) {
    ++progress_.attempts;
    replica_->split_throttle().reset();
    progress_.loader = std::make_unique<ChildLoader>(router_, group_, plan.children, attempt,
                                                     [this] { return readable_handover(); });
  }
  ChildLoader& loader = *progress_.loader;
  const bool is_paced = !loader.is_replaying() && handover().phase != HandoverPhase::sealed;
  const uint64_t max_bytes = is_paced ? copy_rate() / kPacedRoundsPerSecond : UINT64_MAX;
  pace(0);
  const std::string obstacle = co_await loader.step(max_bytes);
  if (!obstacle.empty() || !readable_handover()) co_return retry(obstacle);

  const std::optional<ChildLoader::Advance> advance = loader.take_advance();
  if (advance || loader.is_current()) credit_writers(advance.value_or(ChildLoader::Advance()));
  if (advance) progress_.sealed_ns.reset();

  const bool is_sealed = handover().phase == HandoverPhase::sealed;
  const bool is_draining = now_ns() < replica_->drains_until_ns;
  SplitReport& report = replica_->split_progress;
  report.step = is_sealed               ? SplitStep::sealed
                : is_draining           ? SplitStep::draining
                : loader.is_replaying() ? SplitStep::catching_up
                                        : SplitStep::copying;
  report.copied_bytes = loader.loaded_bytes();
  report.total_bytes =
      loader.is_replaying() ? report.copied_bytes : std::max(handover().bytes, report.copied_bytes);
  if (loader.has_foreign_child() && !loader.is_complete() && !advance) co_return retry();
  if (loader.is_current() && !is_sealed && now_ns() < progress_.next_drain_ns) {
    if (is_draining)
      co_return Pause{replica_->machine()->txns().has_open_txns() ? kDrainPollNs : 0};
    co_return retry("cross-shard transactions keep locks in it; see greyctl cluster status");
  }
  // Only the copy is paced. The journal must be replayed faster than it grows.
  if (advance && report.step == SplitStep::copying) paced_bytes_ = advance->copied;
  co_return Pause();
}

// Only the commit releases a sealed parent's clients, so the control group must have a quorum.
Async<SplitDriver::Pause> SplitDriver::drain_and_seal(SplitPlanId plan, uint64_t attempt) {
  const uint64_t drain_ns =
      std::clamp(4 * progress_.loader->window().last_round_ns(), kDrainNs, kMaxDrainNs);
  if (now_ns() >= progress_.next_drain_ns &&
      has_old_txn(replica_->machine()->txns().table(), now_ns(), drain_ns)) {
    progress_.next_drain_ns = now_ns() + kDrainNs;
  }
  if (now_ns() >= progress_.next_drain_ns) {
    // Nothing earns credit meanwhile, and writers must not wait for the control group.
    replica_->split_throttle().renew(now_ns(), now_ns() + drain_ns / 2);
    const std::optional<Pause> outdated = co_await confirm_control_state();
    if (outdated) {
      co_await load(plan, attempt);
      co_return *outdated;
    }
    replica_->drains_until_ns = now_ns() + drain_ns;
    progress_.next_drain_ns = replica_->drains_until_ns + kDrainPauseNs;
  } else if (now_ns() < replica_->drains_until_ns && !replica_->machine()->txns().has_open_txns()) {
    replica_->time_keeper()->record_time();
    const SplitCommand seal{.verb = SplitVerb::seal, .attempt = handover().attempt};
    co_return co_await propose(seal);
  }
  co_return co_await load(plan, attempt);
}

Async<SplitDriver::Pause> SplitDriver::commit(SplitPlanId plan) {
  return change_control_state([plan, revision = handover().seal_revision,
                               now_ms = router_->host()->clock()->wall_ms()](ControlState* state) {
    return commit_split(state, plan, revision, now_ms);
  });
}

Async<SplitDriver::Pause> SplitDriver::abandon(SplitPlanId plan, const std::string& why,
                                               bool failed) {
  GREY_MARK("split: a plan is abandoned");
  replica_->drains_until_ns = 0;
  replica_->split_throttle().reset();
  const uint64_t written =
      replica_->split_throttle().journaled_bytes() - progress_.journaled_before;
  return change_control_state([plan, why, failed, written,
                               now_ms = router_->host()->clock()->wall_ms()](ControlState* state) {
    return abandon_split(state, plan, why, failed, now_ms, written);
  });
}

Async<SplitDriver::Pause> SplitDriver::abandon_sealed(SplitPlanId plan) {
  GREY_MARK("split: a sealed parent gives up waiting");
  const uint64_t now_ms = router_->host()->clock()->wall_ms();
  if (progress_.overdue_ms == 0) progress_.overdue_ms = now_ms;
  return change_control_state(
      [plan, now_ms, marker_ms = progress_.overdue_ms](ControlState* state) {
        return abandon_sealed_split(state, plan, marker_ms, now_ms);
      });
}

// Only at this replica, so that a command never reaches the log of a later term.
Async<SplitDriver::Pause> SplitDriver::propose(SplitCommand command) {
  SplitProposal proposal;
  if (leads() && replica_->propose_upkeep(encode_split_command(command), &proposal)) {
    const bool is_committed = co_await proposal;
    if (is_committed) co_return Pause();
  }
  co_return retry("it cannot commit writes now");
}

Async<SplitDriver::Pause> SplitDriver::change_control_state(ControlWriter::Edit edit) {
  KvCode code = KvCode::ok;
  const auto write = [&] { return write_split_edit(control_, edit, &code); };
  co_await in_scope(router_->own_loop(), control_->scope(), write);
  router_->hurry_topology();
  if (code != KvCode::ok) co_return retry(kNoControlQuorum);
  co_return Pause{kDrainPollNs};
}

// Checks that this node's control state is the newest.
Async<std::optional<SplitDriver::Pause>> SplitDriver::confirm_control_state() {
  const InternalCall read = control_revision_read(now_ns() + kSplitCallNs);
  const ShardReply answer = co_await router_->calls()->ask_shard(read);
  if (answer->code != KvCode::ok) co_return retry(kNoControlQuorum);
  if (answer->revision != router_->current_topology()->control->revision || !knows_state())
    co_return Pause{kDrainPollNs};
  co_return std::nullopt;
}

}  // namespace grey::kv
