#include "split/split_driver.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"
#include "grey/glue/status.h"
#include "layout/move_settings.h"
#include "layout/placement.h"
#include "layout/revision_floor.h"
#include "split/auto_split.h"
#include "split/split_edits.h"

namespace grey::kv {

namespace {

constexpr uint64_t kSplitRetryNs = 100'000'000;
constexpr uint64_t kSplitCallNs = 2'000'000'000;
constexpr uint64_t kDrainNs = 1'000'000'000;
constexpr uint64_t kDrainPollNs = 5'000'000;
constexpr uint64_t kDrainPauseNs = 3'000'000'000;  // after a drain that has failed
constexpr uint64_t kChildCheckNs = 30'000'000'000;
constexpr uint64_t kSealedElections = 5;  // how long a sealed parent waits for its children
constexpr uint32_t kMaxSplitAttempts = 3;
constexpr uint64_t kCensusSpeedup = 8;  // over the copy, because it only reads

constexpr char kUnreadableParent[] =
    "its leader's replica is unreadable or differs from the others";
constexpr char kNoControlQuorum[] = "the control group has no quorum, or this node lags behind it";

// It probably waits for a shard that is down, and a drain would refuse other transactions in vain.
bool has_old_txn(const TxnTable& table, uint64_t now_ns) {
  return std::ranges::any_of(
             table.locks,
             [now_ns](const auto& each) { return each.second->since_ns + kDrainNs < now_ns; }) ||
         std::ranges::any_of(table.decisions, [now_ns](const auto& each) {
           return each.second.since_ns + kDrainNs < now_ns;
         });
}

// Delete themselves.
struct SplitProposal final : WriteProposal {
  explicit SplitProposal(std::function<void(bool)> callback) : done(std::move(callback)) {}
  void resolved(ProposalOutcome outcome, Status, uint64_t) noexcept override {
    const std::unique_ptr<SplitProposal> self(this);
    done(outcome == ProposalOutcome::committed);
  }
  std::function<void(bool committed)> done;
};

struct LeadershipRead final : ReadDone {
  explicit LeadershipRead(std::function<void(bool)> callback) : done(std::move(callback)) {}
  void readable(Status status) noexcept override {
    const std::unique_ptr<LeadershipRead> self(this);
    done(status.ok());
  }
  std::function<void(bool confirmed)> done;
};

}  // namespace

void SplitDriver::start(Router* router, Control* control, ShardReplica* replica) {
  if (router->calls()->stopping()) return;
  replica->has_split_driver = true;
  std::make_shared<SplitDriver>(router, control, replica)->pause(0);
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

void SplitDriver::step() {
  const ShardMap& map = router_->map();
  log_outcome();
  if (!leads() || map.is_gone(group_)) return end();
  if (!is_confirmed_) return confirm_leadership();
  if (!knows_state()) return pause(kSplitRetryNs, kUnreadableParent);
  if (!replica_->machine()->is_complete()) {
    if (!map.is_gone(map.parent_of(group_))) return end();
    const uint64_t lead = router_->current_topology()->record.revisions.lead;
    return propose({SplitVerb::open, revision_floor(router_->host()->clock()->wall_ms(), lead)});
  }
  const uint32_t children = map.children_of(group_);
  if (children == 0) return handover().phase == HandoverPhase::none ? end() : abort_unplanned();
  const Split& split = router_->current_topology()->control->splits.at(children);
  const SplitPlanId plan{children, split.epoch};
  if (progress_.plan != plan) {
    progress_ = {plan};
    if (!split.is_committed())
      log_line(router_->host(), LogLevel::info, group_name(group_), ": splitting into shards ",
               shard_of_group(children), " and ", shard_of_group(children + 1));
  }
  split.is_committed() ? supply_children(plan) : drive_plan(plan, split);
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

// The replica may have become the leader of a later term meanwhile.
void SplitDriver::end() {
  replica_->split_progress = {};
  replica_->drains_until_ns = 0;
  replica_->has_split_driver = false;
  if (!router_->calls()->stopping()) replica_->update_keepers();
}

void SplitDriver::drive_plan(SplitPlanId plan, const Split& split) {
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
  if (parent.phase == HandoverPhase::none) return measure(plan);
  if (!loader || !loader->is_current() || !tries_to_seal()) load(plan, parent.attempt);
}

// A recovery or a repair can leave a child of a committed split incomplete, and the parent
// unsealed.
void SplitDriver::supply_children(SplitPlanId plan) {
  replica_->drains_until_ns = 0;
  const uint64_t epoch = router_->current_topology()->control->cluster.epoch;
  if (progress_.loader && progress_.loader->is_complete()) {
    progress_ = {.plan = plan, .checked_ns = now_ns(), .checked_epoch = epoch};
    replica_->split_progress = {};
  }
  if (progress_.checked_ns != 0 && now_ns() < progress_.checked_ns + kChildCheckNs &&
      epoch == progress_.checked_epoch) {
    return pause(kSplitRetryNs);
  }
  const Handover& parent = handover();
  if (parent.phase == HandoverPhase::sealed) return load(plan, parent.attempt);
  if (!progress_.loader || !progress_.loader->knows_children()) return load(plan, 0);
  GREY_MARK("split: a recovered parent is sealed again");
  if (parent.phase == HandoverPhase::none) return propose({.verb = SplitVerb::begin, .plan = plan});
  propose({.verb = SplitVerb::seal, .attempt = parent.attempt, .ignores_locks = true});
}

// The plan was abandoned, or a recovery has lost it. An outdated control state would look the same.
void SplitDriver::abort_unplanned() {
  replica_->drains_until_ns = 0;
  confirm_control_state([this, plan = handover().plan, attempt = handover().attempt] {
    const ControlState& state = *router_->current_topology()->control;
    const auto found = state.splits.find(plan.children);
    const bool is_known = found != state.splits.end() && found->second.parent == group_ &&
                          found->second.epoch == plan.epoch;
    // Until a recovery is recorded, other survivors may still contribute the plan and its commit.
    const bool is_over =
        is_known ? found->second.phase == SplitPhase::abandoned : state.cluster.epoch > plan.epoch;
    if (!is_over || !router_->map().is_live(group_)) return pause(kSplitRetryNs);
    propose({.verb = SplitVerb::abort, .attempt = attempt});
  });
}

void SplitDriver::measure(SplitPlanId plan) {
  if (!may_read()) return;
  replica_->split_progress.step = SplitStep::measuring;
  SlotCensus& census =
      progress_.census ? *progress_.census : progress_.census.emplace(router_->map().slots(group_));
  if (progress_.census_cursor.starts_with(kCopyStage)) {
    constexpr uint64_t kWholeJournal = UINT64_MAX - 1;
    return read_parent_page(
        {router_->calls(), router_->storage_engine(), group_}, kWholeJournal,
        progress_.census_cursor, "", [this, self = shared_from_this()](const ParentPage& page) {
          if (leads()) replica_->health().report(page.status);
          if (!page.status.ok())
            return pause(kSplitRetryNs, "its leader cannot read it: " + describe(page.status));
          progress_.census->add(page.records);
          progress_.census_cursor = page.next;
          uint64_t bytes = 0;
          for (const ScanItem& record : page.records) bytes += record.key.size + record.value.size;
          pace(bytes / kCensusSpeedup);
          pause(0);
        });
  }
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
                       " times; free disk space, raise snapshot_rate or reduce the writes",
                   true);
  }
  propose({.verb = SplitVerb::begin, .plan = plan, .bytes = census.bytes()});
}

// Otherwise it ends the step. A long wait is divided, because it would hold up a shutdown or a
// cancellation.
bool SplitDriver::may_read() {
  const bool is_readable = readable_handover() != nullptr;
  if (is_readable && now_ns() >= resume_ns_) return true;
  is_readable ? pause(std::min(resume_ns_ - now_ns(), kSplitRetryNs))
              : pause(kSplitRetryNs, kUnreadableParent);
  return false;
}

void SplitDriver::pace(uint64_t bytes) {
  const uint64_t rate = kSnapshotRate.value_in(*router_->current_topology()->control);
  resume_ns_ = now_ns() + (rate != 0 ? bytes * 1'000'000'000 / rate : 0);
}

void SplitDriver::load(SplitPlanId plan, uint64_t attempt) {
  if (!may_read()) return;
  if (!progress_.loader || progress_.loader->attempt() != attempt) {
    ++progress_.attempts;
    progress_.loader = std::make_unique<ChildLoader>(router_, group_, plan.children, attempt,
                                                     [this] { return readable_handover(); });
  }
  progress_.loader->step(
      [this, self = shared_from_this()](const std::string& obstacle) { loaded(obstacle); });
}

// The setting snapshot_rate limits the copy. The journal must be replayed faster than it grows.
void SplitDriver::loaded(const std::string& obstacle) {
  if (!obstacle.empty() || !readable_handover()) return pause(kSplitRetryNs, obstacle);
  const ChildLoader& loader = *progress_.loader;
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
  if (loader.has_foreign_child() && !loader.is_complete() && loader.last_page_bytes() == 0)
    return pause(kSplitRetryNs);
  if (loader.is_current() && !is_sealed && now_ns() < progress_.next_drain_ns) {
    if (is_draining) return pause(replica_->machine()->txns().has_open_txns() ? kDrainPollNs : 0);
    return pause(kSplitRetryNs,
                 "cross-shard transactions keep locks in it; see greyctl cluster status");
  }
  pace(report.step == SplitStep::copying ? loader.last_page_bytes() : 0);
  pause(0);
}

// Returns false if it has not ended the step. Only the commit releases a sealed parent's clients,
// so the control group must have a quorum.
bool SplitDriver::tries_to_seal() {
  if (now_ns() >= progress_.next_drain_ns &&
      has_old_txn(replica_->machine()->txns().table(), now_ns())) {
    progress_.next_drain_ns = now_ns() + kDrainNs;
  }
  if (now_ns() >= progress_.next_drain_ns) {
    confirm_control_state([this] {
      replica_->drains_until_ns = now_ns() + kDrainNs;
      progress_.next_drain_ns = replica_->drains_until_ns + kDrainPauseNs;
      load(progress_.plan, progress_.loader->attempt());
    });
    return true;
  }
  if (now_ns() >= replica_->drains_until_ns || replica_->machine()->txns().has_open_txns())
    return false;
  replica_->time_keeper()->record_time();
  propose({.verb = SplitVerb::seal, .attempt = handover().attempt});
  return true;
}

void SplitDriver::commit(SplitPlanId plan) {
  change_control_state([plan, revision = handover().seal_revision,
                        now_ms = router_->host()->clock()->wall_ms()](ControlState* state) {
    return commit_split(state, plan, revision, now_ms);
  });
}

void SplitDriver::abandon(SplitPlanId plan, const std::string& why, bool failed) {
  GREY_MARK("split: a plan is abandoned");
  replica_->drains_until_ns = 0;
  change_control_state(
      [plan, why, failed, now_ms = router_->host()->clock()->wall_ms()](ControlState* state) {
        return abandon_split(state, plan, why, failed, now_ms);
      });
}

void SplitDriver::abandon_sealed(SplitPlanId plan) {
  GREY_MARK("split: a sealed parent gives up waiting");
  const uint64_t now_ms = router_->host()->clock()->wall_ms();
  if (progress_.overdue_ms == 0) progress_.overdue_ms = now_ms;
  change_control_state([plan, now_ms, marker_ms = progress_.overdue_ms](ControlState* state) {
    return abandon_sealed_split(state, plan, marker_ms, now_ms);
  });
}

void SplitDriver::pause(uint64_t delay_ns, std::string waits_for) {
  replica_->split_progress.waits_for = std::move(waits_for);
  if (router_->calls()->stopping()) return end();
  router_->calls()->after(delay_ns, [self = shared_from_this()] { self->step(); });
}

void SplitDriver::confirm_leadership() {
  const auto done = [this, self = shared_from_this(),
                     ended = router_->calls()->delay_drain()](bool confirmed) {
    is_confirmed_ = confirmed;
    confirmed ? pause(0) : pause(kSplitRetryNs, "its leader has no quorum");
    ended();
  };
  replica_->group()->read_index(kSplitCallNs, new LeadershipRead(done));
}

// Only at this replica, so that a command never reaches the log of a later term.
void SplitDriver::propose(const SplitCommand& command) {
  const auto done = [this, self = shared_from_this(),
                     ended = router_->calls()->delay_drain()](bool committed) {
    committed ? pause(0) : pause(kSplitRetryNs, "it cannot commit writes now");
    ended();
  };
  auto* proposal = new SplitProposal(done);
  if (leads() && replica_->propose_upkeep(encode_split_command(command), proposal)) return;
  proposal->resolved(ProposalOutcome::not_proposed, ok_status(), 0);
}

void SplitDriver::change_control_state(ControlWriter::Edit edit) {
  const auto done = [this, self = shared_from_this(),
                     ended = router_->calls()->delay_drain()](KvCode code) {
    router_->hurry_topology();
    code == KvCode::ok ? pause(kDrainPollNs) : pause(kSplitRetryNs, kNoControlQuorum);
    ended();
  };
  Loop* first = router_->host()->loop(0);
  post(first, [first, control = control_, own = router_->own_loop(), edit = std::move(edit), done] {
    control->scope()->spawn(control->writer()->change(edit, first->now_ns() + kSplitCallNs),
                            [own, done](KvCode code) { post(own, [done, code] { done(code); }); });
  });
}

void SplitDriver::confirm_control_state(std::function<void()> next) {
  const auto replied = [this, self = shared_from_this(),
                        next = std::move(next)](const Operation& answer) {
    if (answer.code != KvCode::ok) return pause(kSplitRetryNs, kNoControlQuorum);
    if (answer.revision != router_->current_topology()->control->revision || !knows_state())
      return pause(kDrainPollNs);
    next();
  };
  router_->calls()->call(control_revision_read(now_ns() + kSplitCallNs), replied);
}

}  // namespace grey::kv
