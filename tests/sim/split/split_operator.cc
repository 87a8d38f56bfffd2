#include "split/split_operator.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "grey/glue/mark.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

constexpr char kSplitSizeSetting[] = "split_size";
constexpr char kCopyRateSetting[] = "snapshot_rate";
constexpr uint64_t kSlowCopyRate = 64 << 10;
constexpr uint64_t kStepPatienceMs = 6'000;

bool has_short_run(const SimOptions& options) {
  return has_dense_watches(options) || options.clients == Clients::txn;
}

}  // namespace

// Every shard makes a seed slower.
SplitOperator::SplitOperator(SimCluster* cluster, PipelineClient* pipelines)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      faults_(cluster, pipelines),
      most_shards_(static_cast<uint32_t>(random_.between(kShards + 2, kShards + 5))),
      longest_pause_ms_(has_short_run(cluster->options()) ? 1'000 : 15'000),
      is_slow_(random_.chance(35)) {}

void SplitOperator::start(std::function<bool()> starving) {
  faults_.start(std::move(starving));
  if (is_slow_) set(kCopyRateSetting, kSlowCopyRate);
  if (splits_by_size(cluster_->options())) set(kSplitSizeSetting, kSmallestSplitSize);
  // Early, because faults keep the cluster from accepting commands for much of a short run.
  cluster_->after_ms(random_.below(longest_pause_ms_ / 4), [this] { step(); });
}

void SplitOperator::stop() {
  faults_.stop();
  if (!std::exchange(stopped_, true)) restore_settings();
}

void SplitOperator::during_split(std::function<void()> action) {
  if (random_.chance(20)) return action();
  most_shards_ = planned_shards() + 1;
  split_one();
  faults_.at_random_step(kStepPatienceMs, std::move(action));
}

uint32_t SplitOperator::planned_shards() const {
  const auto copying = std::ranges::count_if(
      cluster_->members_judge().state().splits,
      [](const auto& each) { return each.second.phase == kv::SplitPhase::copying; });
  return cluster_->map().shards() + std::max(static_cast<uint32_t>(copying), running_jobs());
}

uint32_t SplitOperator::running_jobs() const {
  const auto is_running_split = [](const auto& each) {
    return each.second.kind == kv::JobKind::split && each.second.state == kv::JobState::running;
  };
  return static_cast<uint32_t>(
      std::ranges::count_if(cluster_->members_judge().state().jobs, is_running_split));
}

void SplitOperator::step() {
  if (stopped_) return;
  cluster_->after_ms(random_.below(longest_pause_ms_), [this] { step(); });
  if (planned_shards() >= most_shards_) {
    if (is_set(kSplitSizeSetting, kSmallestSplitSize)) set(kSplitSizeSetting, 0);
    return;
  }
  if (running_jobs() != 0 && !random_.chance(20)) return;
  const bool splits_all = 2 * planned_shards() <= most_shards_ && random_.chance(25);
  splits_all ? send("split", R"({"shard":"all"})") : split_one();
  if (random_.chance(20))
    cluster_->after_ms(random_.below(uint64_t{4} << random_.below(10)), [this] { cancel(); });
}

// Often the newest shard, for several generations, and sometimes one that cannot be split.
void SplitOperator::split_one() {
  const std::vector<uint32_t>& live = cluster_->map().live();
  const uint64_t dice = random_.below(100);
  const uint64_t group = dice < 5 ? random_.between(1, cluster_->map().groups())
                         : dice < 40
                             ? std::max<uint64_t>(std::ranges::max(live) - random_.below(2), 1)
                             : live[random_.below(live.size())];
  send("split", R"({"shard":)" + std::to_string(group - 1) + "}");
}

void SplitOperator::cancel() {
  for (const auto& [children, split] : cluster_->members_judge().state().splits) {
    if (stopped_ || split.phase != kv::SplitPhase::copying) continue;
    GREY_MARK("split: sim: a split is cancelled");
    return send("jobs/cancel", R"({"job":)" + std::to_string(split.job) + "}");
  }
}

bool SplitOperator::is_set(const char* setting, uint64_t value) const {
  const auto& settings = cluster_->members_judge().state().settings;
  const auto found = settings.find(setting);
  return found != settings.end() && found->second == std::to_string(value);
}

void SplitOperator::set(const char* setting, uint64_t value) {
  send("settings", std::string("{\"") + setting + "\":" + std::to_string(value) + "}");
}

bool SplitOperator::has_restored_settings() const {
  return !is_set(kSplitSizeSetting, kSmallestSplitSize) && !is_set(kCopyRateSetting, kSlowCopyRate);
}

// It never ends, because a recovery or a delayed request can bring a setting back.
void SplitOperator::restore_settings() {
  cluster_->after_ms(1'000, [this] { restore_settings(); });
  if (is_set(kSplitSizeSetting, kSmallestSplitSize)) set(kSplitSizeSetting, 0);
  if (is_set(kCopyRateSetting, kSlowCopyRate)) set(kCopyRateSetting, uint64_t{1} << 30);
}

// Many machines are not members, and only reject the command.
void SplitOperator::send(const std::string& verb, const std::string& arguments) {
  const uint32_t leader = random_.chance(60) ? cluster_->leader_of(0) : 0;
  cluster_->command(leader != 0 ? cluster_->daemon(leader) : cluster_->any_daemon(&random_), verb,
                    arguments);
}

}  // namespace grey::sim
