#include "backup/verify_schedule.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace grey::kv {
namespace {

constexpr uint64_t kRouterPollNs = 10'000'000;
constexpr uint64_t kVerifyTickNs = 1'000'000'000;
// For links to come up, leaders to be elected, and the other nodes' progress to arrive.
constexpr uint64_t kVerifySettleNs = 5'000'000'000;
constexpr uint64_t kFirstRepeatNs = 10'000'000'000;
constexpr uint64_t kLongestRepeatNs = uint64_t{24} * 3600 * 1'000'000'000;
constexpr uint64_t kRepeatGrowth = 4;
// A requested run may replace replicas, so it does not resume long after the request.
constexpr uint64_t kLongestResumeMs = uint64_t{48} * 3600 * 1000;

// The job shares the verification, which a later one may supersede.
Async<> run_verification(std::shared_ptr<Verification> verification) {
  co_await verification->run();
}

}  // namespace

VerifySchedule::VerifySchedule(Scope* scope, RouterShared* shared, FrozenViews* views,
                               uint64_t period_ns)
    : scope_(scope),
      shared_(shared),
      views_(views),
      period_ms_(period_ns / 1'000'000),
      ledger_(scope, shared, period_ms_),
      repeat_delay_ns_(kFirstRepeatNs) {}

Async<> VerifySchedule::run() {
  while (!shared_->routers[0]->current_topology() && !scope_->stopping()) {
    co_await scope_->sleep(kRouterPollNs);
  }
  if (scope_->stopping()) co_return;
  // A requested run continues on its own node, where the operator polls for it.
  const VerifyProgress& progress = ledger_.progress();
  if (!latest_ && progress.is_running && progress.trigger == VerifyTrigger::request &&
      progress.owner == topology().own_number) {
    scope_->spawn(resume_request());
  }
  responsible_since_ns_ = idle_since_ns_ = scope_->now_ns();
  scope_->every(kVerifyTickNs, [this] { tick(); });
}

// The run shows as running at once, but begins only when the other nodes' progress has arrived.
Async<> VerifySchedule::resume_request() {
  const VerifyProgress stored = ledger_.progress();
  latest_ = std::make_shared<Verification>(scope_, shared_, views_, &ledger_, stored,
                                           VerifyTrigger::request);
  is_requested_ = false;
  const bool has_waited = co_await scope_->sleep(kVerifySettleNs);
  if (!has_waited) co_return;
  const VerifyProgress& known = ledger_.progress();
  const bool is_recent = shared_->host->clock()->wall_ms() < stored.started_ms + kLongestResumeMs;
  if (is_recent && known.is_running && known.round == stored.round) {
    co_return scope_->spawn(run_verification(latest_));
  }
  std::exchange(latest_, nullptr)->end();
  if (is_requested_) begin_round(VerifyTrigger::request);
}

void VerifySchedule::request() {
  is_requested_ = true;
  if (is_running() && latest_->trigger() == VerifyTrigger::request) return;
  if (is_running()) latest_->end();
  begin_round(VerifyTrigger::request);
}

std::string VerifySchedule::json() const {
  return latest_ ? latest_->json() : R"({"state":"never"})";
}

bool VerifySchedule::receive(ByteView message) {
  const std::optional<VerifyProgress> progress = decode_verify_progress(message);
  if (progress) ledger_.merge(*progress);
  return progress.has_value();
}

bool VerifySchedule::is_reachable(uint32_t node) const {
  return node == topology().own_number || shared_->routers[0]->linked_to(node);
}

// The owner of an unfinished run is, or else the first node. A node that is cut off is not.
bool VerifySchedule::is_responsible() const {
  std::vector<uint32_t> nodes = topology().member_numbers();
  const size_t members = nodes.size();
  std::erase_if(nodes, [this](uint32_t node) { return !is_reachable(node); });
  if (nodes.size() <= members / 2) return false;
  const VerifyProgress& progress = ledger_.progress();
  const bool has_owner = progress.is_running && std::ranges::count(nodes, progress.owner) != 0;
  return (has_owner ? progress.owner : nodes.front()) == topology().own_number;
}

// Reading a shard again is of no use while one of its replicas is down.
bool VerifySchedule::can_repeat() const {
  const auto is_up = [this](const ReplicaPlacement& one) { return is_reachable(one.node_number); };
  return std::ranges::any_of(topology().map.live(), [&](uint32_t group) {
    return !ledger_.progress().has_equal(topology().map.slots(group)) &&
           std::ranges::all_of(topology().placement(group), is_up);
  });
}

// Below the feature level at which nodes share their progress, another node's rounds are assumed.
void VerifySchedule::defer_to_unshared_rounds() {
  const uint64_t now_ms = shared_->host->clock()->wall_ms();
  if (topology().control->cluster.level < kVerifyProgressLevel &&
      ledger_.progress().is_round_due(now_ms, period_ms_)) {
    ledger_.assume_round(now_ms);
  }
}

void VerifySchedule::tick() {
  const uint64_t now_ns = scope_->now_ns();
  const VerifyProgress& progress = ledger_.progress();
  if (is_running() && latest_->trigger() == VerifyTrigger::schedule &&
      progress.owner != topology().own_number) {
    latest_->end();
  }
  if (is_running()) idle_since_ns_ = now_ns;
  if (is_running() || !is_responsible()) responsible_since_ns_ = now_ns;
  if (!is_responsible()) defer_to_unshared_rounds();
  ledger_.publish(topology());
  if (now_ns - responsible_since_ns_ < kVerifySettleNs) return;
  if (progress.is_running) {
    begin_run(progress, VerifyTrigger::schedule);
  } else if (progress.is_round_due(shared_->host->clock()->wall_ms(), period_ms_)) {
    begin_round(VerifyTrigger::schedule);
  } else if (progress.is_owed && period_ms_ != 0 && now_ns - idle_since_ns_ >= repeat_delay_ns_ &&
             (progress.equal.all() || can_repeat())) {
    repeat_delay_ns_ = std::min(kRepeatGrowth * repeat_delay_ns_, kLongestRepeatNs);
    begin_run(progress, VerifyTrigger::schedule);
  }
}

void VerifySchedule::begin_round(VerifyTrigger trigger) {
  VerifyProgress progress = ledger_.progress();
  progress.begin_round(trigger, shared_->host->clock()->wall_ms());
  repeat_delay_ns_ = kFirstRepeatNs;
  begin_run(progress, trigger);
}

void VerifySchedule::begin_run(const VerifyProgress& progress, VerifyTrigger trigger) {
  idle_since_ns_ = scope_->now_ns();
  latest_ = std::make_shared<Verification>(scope_, shared_, views_, &ledger_, progress, trigger);
  scope_->spawn(run_verification(latest_));
}

}  // namespace grey::kv
