#include "backup/agent.h"

#include <algorithm>
#include <utility>

#include "backup/stream_upload.h"
#include "repository/pause.h"
#include "repository/utc_time.h"

namespace greyctl::backups {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kAgentTick{100};
constexpr std::chrono::seconds kReportPeriod{60};
constexpr std::chrono::seconds kRetryPause{2};
constexpr std::chrono::seconds kResignAfter{5};
constexpr std::chrono::hours kLongestBackoff{1};
constexpr std::chrono::minutes kLongestCheckPeriod{5};

milliseconds doubled(milliseconds first, int times, milliseconds every) {
  return std::min<milliseconds>(
      {first * (int64_t{1} << std::min(times, 20)), every, kLongestBackoff});
}

}  // namespace

Agent::Agent(const Repository& repository, BackupSource& source, std::string cluster,
             const AgentOptions& options, AgentHooks hooks, AgentLog& log, std::stop_source term)
    : repository_(repository),
      source_(source),
      cluster_(std::move(cluster)),
      options_(options),
      hooks_(std::move(hooks)),
      log_(log),
      term_(std::move(term)),
      chain_(repository, source, cluster_, static_cast<uint64_t>(options.interval.count())),
      check_(repository) {}

Agent::~Agent() {
  term_.request_stop();
  if (full_.valid()) full_.wait();
  if (damage_.valid()) damage_.wait();
}

std::optional<Resignation> Agent::run(const Resignation& previous) {
  if (!previous.point.error.empty()) point_backoff_ = previous.point;
  if (previous.full.failures != 0) full_backoff_ = previous.full;
  Clock::time_point next_check = Clock::now() + kReportPeriod;
  while (true) {
    hooks_.check_leadership();
    if (full_.valid() && full_.wait_for(milliseconds(0)) == std::future_status::ready) {
      finish_full();
    }
    if (should_resign()) return Resignation{obstacle(), point_backoff_, full_backoff_};
    if (!is_loaded_) {
      is_loaded_ = attempt(store_error_, [this] { load_schedule(); });
      // Another agent may have stored the backup that failed in the previous term.
      if (is_loaded_ && !needs_full()) full_backoff_ = {};
    }
    if (is_loaded_ && is_continuous()) check_chain();
    if (is_loaded_ && is_continuous() && Clock::now() >= point_backoff_.not_before) attempt_point();
    const bool is_due = is_loaded_ && !full_.valid() && is_full_due();
    if (is_due || (is_continuous() && Clock::now() >= next_check)) {
      next_check = Clock::now() + kReportPeriod;
      bool is_current = true;
      const bool is_readable =
          attempt(store_error_, [&] { is_current = repository_.is_current(); });
      if (!is_current) return std::nullopt;
      if (!is_readable) full_backoff_.not_before = Clock::now() + kRetryPause;
      if (is_due && is_full_due()) start_full();
    }
    if (is_loaded_) check_writable();
    report_changes();
    const auto until_point =
        std::chrono::ceil<milliseconds>(point_backoff_.not_before - Clock::now());
    const milliseconds tick = is_continuous() ? std::min(until_point, kAgentTick) : kAgentTick;
    pause_for(is_loaded_ ? tick : kRetryPause, term_.get_token());
  }
}

// Sets `error` to the step's failure, and logs only changes.
bool Agent::attempt(std::string& error, const std::function<void()>& step) {
  try {
    step();
  } catch (const Failure& failure) {
    if (std::exchange(error, failure.what()) != failure.what()) log_.warning(error + "; retrying");
    return false;
  }
  if (!std::exchange(error, "").empty()) log_.event("recovered", "Backups are working again");
  return true;
}

// The error that keeps backups from being stored. Failed pruning and checks do not count.
std::string Agent::obstacle() const {
  for (const std::string* each : {&point_backoff_.error, &store_error_, &write_check_.error}) {
    if (!each->empty()) return *each;
  }
  return full_backoff_.failures != 0 ? full_backoff_.error : "";
}

bool Agent::should_resign() {
  // A busy cluster may refuse a single restore point to any agent.
  const bool is_first_refusal =
      point_backoff_.failures == 1 && Clock::now() + kRetryPause < point_backoff_.not_before;
  if (obstacle().empty() || is_first_refusal) {
    resign_at_.reset();
    return false;
  }
  if (!resign_at_) resign_at_ = Clock::now() + kResignAfter;
  // A running full backup may have taken hours, and ends by itself if the fault affects it.
  if (full_.valid() || Clock::now() < *resign_at_) return false;
  resign_at_ = Clock::now() + kRetryPause;
  return hooks_.has_standby();
}

// Until it has succeeded once, because the first backup of a term may be a day away. A failure
// does not hold up backups, which free the space of abandoned uploads.
void Agent::check_writable() {
  if (full_.valid() || Clock::now() < write_check_.not_before) return;
  const bool is_writable = attempt(write_check_.error, [this] { repository_.check_writable(); });
  write_check_.not_before =
      is_writable ? Clock::time_point::max()
                  : Clock::now() + doubled(kRetryPause, write_check_.failures++, kReportPeriod);
}

void Agent::load_schedule() {
  const History history = list_history(repository_.store(), cluster_);
  newest_full_.reset();
  for (const Full& full : history.fulls) {
    if (is_in_future(full.stamp.time_ms)) break;
    newest_ms_ = std::max(newest_ms_, full.stamp.time_ms);
    if (full.origin() == Origin::manual) continue;
    if (full.anchor.has_value() == is_continuous()) newest_full_ = full;
  }
  if (!newest_full_) return;
  const uint64_t taken_ms = newest_full_->stamp.time_ms;
  const milliseconds age(std::max(now_ms(), taken_ms) - taken_ms);
  next_full_ = Clock::now() + options_.retention.every - age;
  if (!is_continuous()) return;
  chain_.resume(*newest_full_->anchor);
  chain_.raise_floor(taken_ms);
  if (!is_in_future(chain_.newest_ms())) newest_ms_ = std::max(newest_ms_, chain_.newest_ms());
}

void Agent::attempt_point() {
  point_backoff_.not_before = Clock::now() + options_.interval;
  bool was_refused = false;
  const bool has_succeeded = attempt(point_backoff_.error, [&] {
    try {
      take_point();
    } catch (const PointRefused&) {
      was_refused = true;
      throw;
    }
  });
  if (has_succeeded) {
    point_backoff_.failures = 0;
  } else if (was_refused) {
    // Each attempt may pause writes for the whole of --max-pause.
    const milliseconds longest = std::max<milliseconds>(options_.interval, kReportPeriod);
    point_backoff_.not_before =
        Clock::now() + doubled(options_.interval, point_backoff_.failures++, longest);
  } else {
    point_backoff_.not_before = std::min(point_backoff_.not_before, Clock::now() + kRetryPause);
  }
}

void Agent::take_point() {
  // Times rise along a chain, so after a clock correction only a new chain has true ones.
  if (chain_.tip() && !is_in_future(chain_.floor_ms())) {
    const Advance result = chain_.advance();
    if (result.kind == Advance::Kind::increment) {
      log_.event("point", "", {{"taken_at_ms", chain_.newest_ms()}});
    }
    if (result.kind != Advance::Kind::ended) return;
    log_chain_end(result.end_reason);
  }
  hooks_.check_leadership();  // A former leader would end its successor's chain.
  chain_.start();
  log_.event("chain_started", "Started a chain of restore points");
}

void Agent::log_chain_end(const std::string& reason) {
  chain_end_ =
      "the chain of restore points ended after " + utc_text(chain_.newest_ms()) + ": " + reason;
  log_.warning(chain_end_ + "; starting a new one");
  log_.event("chain_ended", "", {{"reason", reason}});
  // Chains that keep ending must not cause one full backup after another.
  ended_chains_ = Clock::now() < full_started_ + 2 * kLongestBackoff ? ended_chains_ + 1 : 0;
  full_backoff_.not_before =
      full_started_ + doubled(options_.interval, ended_chains_, options_.retention.every);
}

// Ends a chain that can no longer be restored, so that the next point starts a new one.
void Agent::check_chain() {
  const auto tip = chain_.tip();
  if (!tip || !newest_full_ || newest_full_->anchor->chain != tip->chain) return;
  if (full_.valid()) return;  // Pruning may delete what a check reads.
  if (!damage_.valid()) {
    if (Clock::now() < next_chain_check_) return;
    checked_base_ = newest_full_->stamp;
    check_started_ = Clock::now();
    damage_ = std::async(std::launch::async, [this, base = *newest_full_, last = *tip] {
      std::string damage = check_.find_damage(base, last);
      // After an unmount everything is missing, and run() handles that.
      return damage.empty() || repository_.is_current() ? damage : std::string();
    });
  }
  if (damage_.wait_for(milliseconds(0)) != std::future_status::ready) return;
  if (checked_base_ != newest_full_->stamp) {
    damage_ = {};
    return;
  }
  // A long chain in a slow store is checked less often.
  const auto pause =
      std::max<Clock::duration>(30 * options_.interval, 10 * (Clock::now() - check_started_));
  next_chain_check_ = Clock::now() + std::min<Clock::duration>(pause, kLongestCheckPeriod);
  attempt(check_error_, [this] {
    const std::string damage = damage_.get();
    if (damage.empty()) return;
    hooks_.check_leadership();
    chain_.end(damage);
    log_chain_end(damage);
    point_backoff_.not_before = Clock::now();
  });
}

bool Agent::needs_full() const {
  if (is_continuous()) {
    const auto tip = chain_.tip();
    if (!tip || !newest_full_ || newest_full_->anchor->chain != tip->chain) return true;
  }
  return !newest_full_ || Clock::now() >= next_full_;
}

bool Agent::is_full_due() const {
  return Clock::now() >= full_backoff_.not_before && (!is_continuous() || chain_.tip()) &&
         needs_full();
}

void Agent::start_full() {
  full_started_ = Clock::now();
  cut_ms_ = 0;
  full_ = std::async(std::launch::async, &Agent::take_full, this, chain_.tip(), chain_.floor_ms());
  // A base must lie between its anchor and the next increment.
  while (cut_ms_ == 0 && full_.wait_for(milliseconds(5)) != std::future_status::ready) {
    hooks_.check_leadership();
  }
  if (is_continuous()) chain_.raise_floor(cut_ms_);
}

// Runs on the second thread.
Agent::Outcome Agent::take_full(const std::optional<Anchor>& anchor, uint64_t floor_ms) {
  Outcome outcome;
  try {
    StreamUpload upload(repository_, static_cast<uint64_t>(options_.interval.count()),
                        [this, &upload](const char*, uint64_t) {
                          cut_ms_ = upload.heading().taken_ms;
                          hooks_.check_leadership();
                        });
    upload.stamp_after(floor_ms);
    upload.set_origin(Origin::scheduled);
    source_.read_full(anchor.has_value(), upload);
    const StoredFull stored = upload.commit_full(anchor);
    if (anchor) chain_.base_stored(anchor->chain);
    outcome.stored = stored.full;
    log_.stored(stored, repository_.location());
    hooks_.check_leadership();
    log_.pruned(prune(repository_.store(), stored.full, options_.retention));
  } catch (const Failure& failure) {
    outcome.error = outcome.stored ? "cannot delete expired backups: " : "the backup failed: ";
    outcome.error += failure.what();
  }
  if (!outcome.stored && cut_ms_ != 0) free_space();
  return outcome;
}

// Abandoned uploads may be what fills the store. Runs on the second thread.
void Agent::free_space() {
  try {
    prune_abandoned(repository_.store(), cluster_, newest_full_, cut_ms_);
  } catch (const Failure&) {
    return;  // The backup's own error is reported.
  }
}

void Agent::finish_full() {
  const Outcome outcome = full_.get();
  full_backoff_.error = outcome.error;
  if (!full_backoff_.error.empty()) log_.warning(full_backoff_.error);
  if (!outcome.stored) {
    full_backoff_.not_before =
        Clock::now() + doubled(kRetryPause, full_backoff_.failures++, options_.retention.every);
    return;
  }
  full_backoff_.failures = 0;
  write_check_ = {Clock::time_point::max(), 0, ""};
  newest_full_ = outcome.stored;
  newest_ms_ = outcome.stored->stamp.time_ms;
  next_full_ = full_started_ + options_.retention.every;
  const auto tip = chain_.tip();
  if (tip && tip->chain == newest_full_->anchor->chain) chain_end_.clear();
  next_report_ = Clock::now();
}

// Increments count only once their chain has a base.
uint64_t Agent::newest_ms() {
  const auto tip = chain_.tip();
  if (tip && newest_full_ && newest_full_->anchor->chain == tip->chain) {
    newest_ms_ = std::max(newest_ms_, chain_.newest_ms());
  }
  return newest_ms_;
}

void Agent::report_changes() {
  const uint64_t newest = newest_ms();
  std::string error = obstacle();
  for (const std::string* each : {&full_backoff_.error, &chain_end_, &check_error_}) {
    if (error.empty()) error = *each;
  }
  if (error.empty() == reported_error_.empty() && Clock::now() < next_report_) return;
  reported_error_ = error;
  const std::string problem = hooks_.report(newest, error);
  if (std::exchange(report_error_, problem) != problem && !problem.empty()) log_.warning(problem);
  // Without increments, there is news only after a full backup or a failure.
  const bool is_quiet = !is_continuous() && problem.empty() && error.empty();
  next_report_ = Clock::now() + (is_quiet ? 10 * kReportPeriod : kReportPeriod);
}

}  // namespace greyctl::backups
