#include "request/time_keeper.h"

#include <algorithm>
#include <memory>

#include "shard/sweep_handler.h"

namespace grey::kv {
namespace {

constexpr uint64_t kPaceMs = 50;  // between two entries
// Before a key is due, a part of what is left passes between entries that only move the clock.
constexpr uint64_t kParts = 8;
constexpr uint64_t kLeastPartMs = 1'000;
constexpr uint64_t kMostPartMs = 600'000;
// Where more is due than one sweep takes, clients have the log for three times as long as it took,
// or for kPaceMs, before the next one.
constexpr uint64_t kSweepPauses = 3;
// A shard that needs longer to apply a stamped entry counts as unavailable.
constexpr uint64_t kStalledCommitMs = 1'000;
// Longer than a replica collects committed entries before it applies them.
constexpr uint64_t kApplyDelayMs = 150;

struct UnawaitedProposal final : WriteProposal {
  void resolved(ProposalOutcome, Status, uint64_t) noexcept override { delete this; }
};

}  // namespace

TimeKeeper::TimeKeeper(TimeKeeperHost* host, Loop* loop)
    : host_(host), loop_(loop), timer_(Ref<Timer>::adopt(loop->make_timer(this))) {}

TimeKeeper::~TimeKeeper() {
  rest();
}

void TimeKeeper::rest() {
  timer_->cancel();
  watchdog_->cancel();
  awaited_ = 0;
  if (std::exchange(runs_, false)) host_->served_clock()->let_go();
  paused_at_ns_.reset();
  next_ = 0;
}

void TimeKeeper::lead(uint64_t term) {
  const KvMachine* machine = host_->timed_machine();
  if (term == term_ || (term != 0 && !machine->knows_time())) return;
  term_ = term;
  rest();
  swept_ = 0;
  looks_ = term != 0 && machine->time() != 0;
  if (looks_ && step_ == Step::idle) look();
}

// How long this node has served since the time was `base_`.
uint64_t TimeKeeper::led_ns() {
  const ShardTime applied = host_->timed_machine()->time();
  ServedClock* clock = host_->served_clock();
  if (!std::exchange(runs_, true)) {
    clock->use();
    base_ = applied;
    base_at_ns_ = clock->now_ns();
  }
  const uint64_t since_ns = paused_at_ns_.value_or(clock->now_ns()) - base_at_ns_;
  if (applied <= base_ + since_ns / kNsPerMs + 1)
    return since_ns;  // perhaps of its own, rounded up
  base_ = applied;
  base_at_ns_ += since_ns;
  return 0;
}

ShardTime TimeKeeper::now() {
  const uint64_t led_ns = this->led_ns();
  return base_ + led_ns / kNsPerMs;
}

ShardTime TimeKeeper::stamp() {
  if (host_->timed_machine()->time() == 0) {
    begin();
    return 0;
  }
  const uint64_t led_ns = this->led_ns();
  return issue(base_ + (led_ns + kNsPerMs - 1) / kNsPerMs);
}

ShardTime TimeKeeper::issue(ShardTime stamp) {
  issued_ = stamp;
  issued_at_index_ = host_->timed_machine()->applied().index;
  if (awaited_ == 0) {
    awaited_ = stamp;
    armed_at_index_ = issued_at_index_;
    watchdog_->arm(loop_->now_ns() + kStalledCommitMs * kNsPerMs);
  }
  return stamp;
}

// Nothing has been applied since the latest stamp was issued.
bool TimeKeeper::is_stamp_pending() const {
  return awaited_ != 0 && host_->timed_machine()->applied().index == issued_at_index_;
}

void TimeKeeper::check_progress() {
  const ShardTime applied = host_->timed_machine()->time();
  const bool stalled = host_->timed_machine()->applied().index == armed_at_index_;
  const bool is_late = applied < awaited_ || stalled;
  if (is_late) pause();
  awaited_ = 0;
  if (!is_late && applied < issued_) issue(issued_);
}

void TimeKeeper::record_time() {
  if (term_ == 0 || !runs_) return;
  auto proposal = std::make_unique<UnawaitedProposal>();
  if (host_->propose_upkeep(encode_time(now()), proposal.get())) (void)proposal.release();
}

void TimeKeeper::begin() {
  if (step_ == Step::idle) propose(Step::begin, encode_time(0));
}

void TimeKeeper::timed(ShardTime expires) {
  // A transaction can release or write a key whose time has already been swept.
  swept_ = std::min(swept_, expires);
  reach_ = std::min(reach_, expires);
  if (term_ == 0 || (next_ != 0 && next_ <= expires)) return;
  next_ = expires;
  if (step_ == Step::idle) wait();
}

void TimeKeeper::pause() {
  if (term_ == 0 || !runs_ || paused_at_ns_) return;
  paused_at_ns_ = host_->served_clock()->now_ns();
  if (is_stamp_pending() && issued_ >= base_) {
    // No later time has left this node, so the wait does not shorten the stalled entry's TTL.
    paused_at_ns_ = std::min(*paused_at_ns_, base_at_ns_ + (issued_ - base_) * kNsPerMs);
  }
  again_in(kPaceMs);
}

void TimeKeeper::propose(Step step, const Buffer& command) {
  if (!host_->propose_upkeep(command, this)) {
    pause();
    return again_in(kPaceMs);
  }
  step_ = step;
  began_ns_ = loop_->now_ns();
}

void TimeKeeper::resolved(ProposalOutcome outcome, Status, uint64_t) noexcept {
  const Step step = std::exchange(step_, Step::idle);
  const bool committed = outcome == ProposalOutcome::committed;
  if (committed && step == Step::sweep) host_->expired(revision);
  if (term_ == 0) return;
  if (!committed) {
    looks_ = true;
    return again_in(paused_at_ns_ ? kPaceMs : kLeastPartMs);
  }
  if (step == Step::probe && paused_at_ns_) {
    base_at_ns_ += host_->served_clock()->now_ns() - *paused_at_ns_;
    paused_at_ns_.reset();
    return look();
  }
  if (step == Step::begin) host_->time_has_begun();
  if (step == Step::sweep) {
    for (const auto& [group, id] : revoked_references(value.view())) {
      host_->reference_is_revoked(group, id);
    }
    swept_ = reach_;
    const uint64_t pause_ms = kSweepPauses * (loop_->now_ns() - began_ns_) / kNsPerMs;
    if (next_ != 0 && next_ <= now()) return again_in(std::min(pause_ms, kPaceMs));
  }
  wait();
}

void TimeKeeper::look() {
  looks_ = false;
  step_ = Step::scan;
  next_ = 0;  // keys that are given a time meanwhile tell
  const ShardTime now = this->now();
  // Keys that are given a time from here on expire later than that.
  reach_ = host_->timed_machine()->time();
  host_->timed_machine()->find_due(
      swept_, now, [this, now](Status status, const std::vector<DueKey>& due, ShardTime next) {
        step_ = Step::idle;
        if (term_ == 0) return;
        looks_ ? look() : found(status, now, due, next);
      });
}

void TimeKeeper::found(Status status, ShardTime now, const std::vector<DueKey>& due,
                       ShardTime next) {
  if (!status.ok()) {
    // The engine is busy. The time of keys can be over all the same.
    looks_ = true;
    return propose(Step::time, encode_time(issue(now)));
  }
  if (next != 0) next_ = next_ == 0 ? next : std::min(next_, next);
  if (due.empty()) {
    swept_ = reach_;
    return wait();
  }
  reach_ = std::min(reach_, due.back().expires);
  looks_ = true;  // should it not be taken
  propose(Step::sweep, encode_sweep(issue(now), due));
  looks_ = step_ != Step::sweep;
  for (const DueKey& timer : due) {
    if (!looks_ && timer.kind == DueKind::lease_reference) host_->reference_is_due(timer.lease);
  }
}

// Until the next key is due, or a part of that time.
void TimeKeeper::wait() {
  if (paused_at_ns_) return again_in(kPaceMs);
  if (looks_) return again_in(kLeastPartMs);
  if (next_ == 0) return rest();
  const ShardTime now = this->now();
  const uint64_t left = next_ > now ? next_ - now + 1 : 0;
  again_in(std::max(kPaceMs, std::min(left, std::clamp(left / kParts, kLeastPartMs, kMostPartMs))));
}

void TimeKeeper::again_in(uint64_t ms) {
  timer_->arm(loop_->now_ns() + ms * kNsPerMs);
}

void TimeKeeper::run() noexcept {
  if (term_ == 0 || step_ != Step::idle) return;
  if (host_->timed_machine()->time() == 0) return begin();
  const ShardTime now = this->now();
  if (paused_at_ns_) return propose(Step::probe, encode_sweep(now, {}));
  // Upkeep behind a stalled entry would use up that entry's TTL.
  if (is_stamp_pending() && now >= issued_ + kApplyDelayMs) return again_in(kPaceMs);
  if (looks_ || next_ <= now) return look();
  propose(Step::time, encode_time(issue(now)));
}

}  // namespace grey::kv
